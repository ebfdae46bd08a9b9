package io.reactivelock.fencing.r2dbc;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Statement;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.GuardObservation;
import io.reactivelock.fencing.postgresql.BulkAdvance;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.fencing.postgresql.OperatorCalls;
import io.reactivelock.fencing.postgresql.PostgresFence;
import io.reactivelock.fencing.postgresql.RowFence;
import io.reactivelock.fencing.r2dbc.internal.Connections;
import io.reactivelock.fencing.r2dbc.internal.LeasedHolder;
import io.reactivelock.fencing.r2dbc.internal.NestedWriteCheck;
import io.reactivelock.fencing.r2dbc.internal.R2dbcErrors;
import io.reactivelock.fencing.r2dbc.internal.Results;
import io.reactivelock.fencing.r2dbc.internal.TransactionForm;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/** The guard that sends the calls of {@link PostgresFence} on connections from {@link Connections}. */
final class DefaultR2dbcFencingGuard implements R2dbcFencingGuard {
    private final ConnectionFactory factory;
    private final FencingGuardOptions options;
    private final Connections connections;
    private final PostgresFence fence;
    private final GuardObservation observation;

    DefaultR2dbcFencingGuard(ConnectionFactory factory, FencingGuardOptions options) {
        this.factory = factory;
        this.options = options;
        this.connections = new Connections(factory, options);
        this.fence = PostgresFence.create(options);
        this.observation = GuardObservation.of(options);
    }

    @Override
    public FencingGuardOptions options() {
        return options;
    }

    /** Returns the factory, because all users of one factory see the same tables. */
    @Override
    public Object fence() {
        return factory;
    }

    @Override
    public Mono<Void> createSchema() {
        FenceCall call = fence.createSchema();
        return observed(committed(
                call,
                connection ->
                        Results.done(connection.createStatement(call.sql()).fetchSize(0))));
    }

    @Override
    public Mono<Void> verifySchema() {
        FenceCall call = fence.verifySchema();
        return observed(connections.ask(call.what(), connection -> Results.done(Results.statement(connection, call))));
    }

    @Override
    public Mono<Void> enforce(String table, String resource) {
        return observed(committed(fence.enforce(table, resource)));
    }

    @Override
    public Mono<Void> lift(String table) {
        return observed(committed(fence.lift(table)));
    }

    @Override
    public Mono<Void> advance(String resource, FencingToken token) {
        FenceCall call = fence.advance(resource, token);
        Mono<Void> advance = new NestedWriteCheck(factory, resource)
                .refuseInside(
                        call.what(),
                        committed(
                                call,
                                connection -> ofFence(
                                        call, Results.committed(call.what(), Results.statement(connection, call)))));
        return observation.isObserved() ? observed(advance, resource, token) : advance;
    }

    @Override
    public Mono<Void> advance(Map<String, FencingToken> tokens) {
        BulkAdvance all = fence.advance(tokens);
        String what = all.call().what();
        Mono<Void> advance = Mono.defer(() -> {
            long since = observation.isObserved() ? observation.moment() : 0;
            return connections.inStatements(what, all, (connection, next) -> advance(connection, next, since));
        });
        return observed(NestedWriteCheck.refuseInside(factory, tokens.keySet(), what, advance));
    }

    private Mono<BulkAdvance> advance(Connection connection, BulkAdvance next, long since) {
        if (next.isDone()) {
            return Mono.empty();
        }
        FenceCall call = next.call();
        return ofFence(call, Results.written(call.what(), Results.statement(connection, call)))
                .map(reply -> {
                    next.advanced(reply.written())
                            .forEach(one -> observation.advanced(one.getKey(), one.getValue(), since));
                    return next.answered(reply.written());
                });
    }

    @Override
    public Mono<Boolean> fenceOff(String resource, long upTo) {
        FenceCall call = OperatorCalls.fenceOff(resource, upTo, options);
        Mono<Boolean> fenced = connections
                .inOneStatement(
                        call.what(), connection -> Results.written(call.what(), Results.statement(connection, call)))
                .map(reply -> reply.written() > 0)
                .onErrorMap(e -> R2dbcErrors.ERRORS.own(call.what(), Stage.COMMIT, e))
                .onErrorResume(
                        R2dbcErrors.ERRORS::isLockTimeout,
                        timeout -> text(OperatorCalls.blocker(resource))
                                .onErrorReturn("")
                                .flatMap(blocker -> Mono.error(OperatorCalls.blocked(call, blocker, timeout))));
        return observed(new NestedWriteCheck(factory, resource).refuseInside(call.what(), fenced))
                .onErrorStop(); // G11
    }

    @Override
    public Mono<FencingToken> highestToken(String resource) {
        return observed(text(OperatorCalls.highestToken(resource)))
                .flatMap(reply -> Mono.justOrEmpty(OperatorCalls.token(reply)))
                .onErrorStop(); // G11
    }

    private Mono<String> text(FenceCall call) {
        return connections.ask(
                call.what(), connection -> Results.only(Results.statement(connection, call), String.class));
    }

    @Override
    public Mono<Void> check(Connection connection, String resource, FencingToken token) {
        Objects.requireNonNull(connection, "connection");
        FenceCall check = fence.check(resource, token);
        return observed(check(connection, List.of(token), check));
    }

    @Override
    public Mono<Void> check(Connection connection, Map<String, FencingToken> tokens) {
        Objects.requireNonNull(connection, "connection");
        FenceCall check = fence.check(tokens);
        return observed(check(connection, tokens.values(), check));
    }

    @Override
    public Mono<Void> check(Connection connection) {
        Objects.requireNonNull(connection, "connection");
        return FencingGuard.currentLease().flatMap(lease -> check(connection, lease.name(), lease.token()));
    }

    @Override
    public <T> Mono<T> write(
            String resource, FencingToken token, Function<? super Connection, ? extends Publisher<? extends T>> work) {
        Objects.requireNonNull(work, "work");
        FenceCall check = fence.check(resource, token);
        return inTransaction(
                resource,
                token,
                fence.write(resource, token),
                check,
                statement -> Results.done(statement).thenReturn(true),
                work);
    }

    @Override
    public <T> Mono<T> write(Function<? super Connection, ? extends Publisher<? extends T>> work) {
        Objects.requireNonNull(work, "work");
        return FencingGuard.currentLease().flatMap(lease -> write(lease.name(), lease.token(), work));
    }

    @Override
    public <T> Mono<T> writeOnce(
            String resource,
            FencingToken token,
            String operation,
            Function<? super Connection, ? extends Publisher<? extends T>> work) {
        Objects.requireNonNull(work, "work");
        FenceCall check = fence.checkOnce(resource, token, operation);
        return inTransaction(
                resource, token, check.what(), check, statement -> Results.only(statement, Boolean.class), work);
    }

    @Override
    public <T> Mono<T> writeOnce(
            String operation, Function<? super Connection, ? extends Publisher<? extends T>> work) {
        Objects.requireNonNull(work, "work");
        return FencingGuard.currentLease().flatMap(lease -> writeOnce(lease.name(), lease.token(), operation, work));
    }

    @Override
    public Mono<Long> update(String resource, FencingToken token, String sql, UnaryOperator<Statement> bind) {
        Objects.requireNonNull(bind, "bind");
        FenceCall call = fence.update(resource, token, sql);
        Mono<Long> rows = written(call, bind, () -> fence.confirm(resource, token));
        return observed(new NestedWriteCheck(factory, resource).refuseInside(call.what(), rows));
    }

    private Mono<Long> written(FenceCall call, UnaryOperator<Statement> bind, Supplier<FenceCall> confirm) {
        return connections.inOneStatement(
                call.what(),
                connection -> Results.written(call.what(), bound(connection, call, bind))
                        .flatMap(reply -> reply.isToBeConfirmed()
                                ? Results.committed(call.what(), Results.statement(connection, confirm.get()))
                                        .thenReturn(0L)
                                : Mono.just(reply.written())));
    }

    @Override
    public Mono<Void> fenceRows(RowFence rows) {
        return observed(committed(fence.fenceRows(rows)));
    }

    @Override
    public Mono<Void> advance(RowFence rows, String key, FencingToken token) {
        Mono<Void> advance = committed(fence.advance(rows, key, token));
        return observation.isObserved() ? observed(advance, rows.prefix() + key, token) : advance;
    }

    @Override
    public Mono<Long> update(RowFence rows, String key, FencingToken token, String sql, UnaryOperator<Statement> bind) {
        Objects.requireNonNull(bind, "bind");
        return observed(written(fence.update(rows, key, token, sql), bind, () -> fence.confirm(rows, key, token)));
    }

    @Override
    public Mono<Long> update(String sql, UnaryOperator<Statement> bind) {
        Objects.requireNonNull(bind, "bind");
        fence.requireWrite(sql);
        return FencingGuard.currentLease().flatMap(lease -> update(lease.name(), lease.token(), sql, bind));
    }

    private <T> Mono<T> inTransaction(
            String resource,
            FencingToken token,
            String what,
            FenceCall check,
            Function<Statement, Mono<Boolean>> answer,
            Function<? super Connection, ? extends Publisher<? extends T>> work) {
        NestedWriteCheck write = new NestedWriteCheck(factory, resource);
        Mono<T> transaction = Mono.deferContextual(context -> {
            LeasedHolder holder = LeasedHolder.of(context, List.of(token), options);
            FenceCall limited = holder.limited(check);
            return connections.<T>inTransaction(
                    TransactionForm.guarded(
                            what, connection -> ofFence(limited, answer.apply(Results.statement(connection, limited)))),
                    write.mark(holder.during(work)));
        });
        return observed(write.refuseInside(what, transaction));
    }

    private Mono<Void> observed(Mono<Void> advance, String resource, FencingToken token) {
        return Mono.defer(() -> {
            long since = observation.moment();
            return observed(advance).doOnSuccess(done -> observation.advanced(resource, token, since));
        });
    }

    private <T> Mono<T> observed(Mono<T> call) {
        return observation.isObserved() ? call.doOnError(observation::ended) : call;
    }

    private Mono<Void> committed(FenceCall call) {
        return committed(call, connection -> Results.committed(call.what(), Results.statement(connection, call)));
    }

    private Mono<Void> committed(FenceCall call, Function<Connection, Mono<Void>> statement) {
        return connections
                .inOneStatement(call.what(), statement)
                .onErrorMap(e -> R2dbcErrors.ERRORS.own(call.what(), Stage.COMMIT, e));
    }

    /** Explains the lock timeout of a statement that waits only for a fence. */
    private static <T> Mono<T> ofFence(FenceCall call, Mono<T> statement) {
        return statement.onErrorMap(e -> R2dbcErrors.ERRORS.ofFence(call.what(), e));
    }

    private Mono<Void> check(Connection connection, Collection<FencingToken> tokens, FenceCall call) {
        return Mono.deferContextual(context -> {
                    if (connection.isAutoCommit()) {
                        return Mono.<Void>error(FenceErrors.autoCommit(call.what()));
                    }
                    LeasedHolder holder = LeasedHolder.of(context, tokens, options);
                    return connections
                            .reply(ofFence(call, Results.done(Results.statement(connection, holder.limited(call)))))
                            .doOnSuccess(done -> holder.showLife(connection));
                })
                .onErrorMap(e -> R2dbcErrors.ERRORS.own(call.what(), Stage.OPEN, e));
    }

    private static Statement bound(Connection connection, FenceCall call, UnaryOperator<Statement> bind) {
        Statement statement = connection.createStatement(call.sql());
        Objects.requireNonNull(bind.apply(new UserBinds(statement, call.first())), "bind returned null");
        return Results.bind(statement, call);
    }
}
