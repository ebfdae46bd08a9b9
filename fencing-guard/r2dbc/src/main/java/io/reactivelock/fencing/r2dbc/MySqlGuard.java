package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.fencing.r2dbc.internal.MySqlConnections.ERRORS;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcTransientResourceException;
import io.r2dbc.spi.Statement;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.GuardObservation;
import io.reactivelock.fencing.mysql.internal.MySqlErrors;
import io.reactivelock.fencing.mysql.internal.MySqlFence;
import io.reactivelock.fencing.mysql.internal.MySqlRowFence;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.fencing.postgresql.OperatorCalls;
import io.reactivelock.fencing.postgresql.PostgresFence;
import io.reactivelock.fencing.postgresql.RowFence;
import io.reactivelock.fencing.r2dbc.internal.LeasedHolder;
import io.reactivelock.fencing.r2dbc.internal.MySqlConnections;
import io.reactivelock.fencing.r2dbc.internal.NestedWriteCheck;
import io.reactivelock.fencing.r2dbc.internal.Results;
import java.io.EOFException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/** The guard that sends the calls of {@link MySqlFence} on connections from {@link MySqlConnections}. */
final class MySqlGuard implements R2dbcFencingGuard {
    private final ConnectionFactory factory;
    private final FencingGuardOptions options;
    private final MySqlConnections connections;
    private final MySqlFence fence;
    private final MySqlDefinitions definitions;
    private final MySqlUpdates updates;
    private final GuardObservation observation;

    MySqlGuard(ConnectionFactory factory, FencingGuardOptions options) {
        this.factory = factory;
        this.options = options;
        this.connections = new MySqlConnections(factory, options);
        this.fence = new MySqlFence(options);
        this.definitions = new MySqlDefinitions(connections);
        this.updates = new MySqlUpdates(connections);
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
        return observed(definitions.createSchema());
    }

    @Override
    public Mono<Void> verifySchema() {
        return observed(definitions.verifySchema("verifySchema"));
    }

    @Override
    public Mono<Void> enforce(String table, String resource) {
        return observed(definitions.enforce(table, resource));
    }

    @Override
    public Mono<Void> lift(String table) {
        return observed(definitions.lift(table));
    }

    @Override
    public Mono<Void> advance(String resource, FencingToken token) {
        FenceCall call = fence.advance(resource, token);
        return observed(
                committed(call, resource, e -> ERRORS.ofFence(call.what(), resource, token, e))
                        .then(),
                resource,
                token);
    }

    @Override
    public Mono<Boolean> fenceOff(String resource, long upTo) {
        FenceCall call = fence.fenceOff(resource, upTo);
        return observed(
                committed(call, resource, e -> ERRORS.ofFence(call.what(), e)).map(MySqlFence.COMMITTED::equals));
    }

    private Mono<String> committed(FenceCall call, String resource, UnaryOperator<Throwable> ofFence) {
        Mono<String> reply = connections
                .inOneStatement(
                        call.what(), connection -> text(connection, call).onErrorMap(ofFence))
                .onErrorMap(e -> ERRORS.own(call.what(), Stage.COMMIT, e));
        return new NestedWriteCheck(factory, resource).refuseInside(call.what(), reply);
    }

    @Override
    public Mono<FencingToken> highestToken(String resource) {
        FenceCall call = MySqlFence.highestToken(resource);
        return observed(connections
                .ask(call.what(), connection -> text(connection, call).map(MySqlGuard::requirePrimary))
                .flatMap(reply -> Mono.justOrEmpty(OperatorCalls.token(reply))));
    }

    /** Fails as a write does, so that the connection is replaced. (E18) */
    private static String requirePrimary(String reply) {
        if (reply.equals(MySqlFence.READ_ONLY)) {
            throw new R2dbcTransientResourceException("its fence may be outdated", "HY000", MySqlErrors.READ_ONLY);
        }
        return reply;
    }

    @Override
    public Mono<Void> check(Connection connection, String resource, FencingToken token) {
        Objects.requireNonNull(connection, "connection");
        String what = MySqlFence.what("check of", resource, token);
        return observed(Mono.deferContextual(context -> {
                    FenceCall call = fence.check(resource, token, lease(context, token));
                    return connections.reply(Results.toTheEnd(Results.done(Results.statement(connection, call))));
                })
                .onErrorMap(e -> ERRORS.ofCaller(what, ERRORS.ofFence(what, resource, token, e))));
    }

    @Override
    public Mono<Void> check(Connection connection, Map<String, FencingToken> tokens) {
        if (tokens.isEmpty() || tokens.size() > PostgresFence.MAX_RESOURCES) {
            throw new IllegalArgumentException(
                    "tokens must have 1 to " + PostgresFence.MAX_RESOURCES + " resources, but had " + tokens.size());
        }
        List<Mono<Void>> checks = new TreeMap<>(Map.copyOf(tokens))
                .entrySet().stream()
                        .map(resource -> check(connection, resource.getKey(), resource.getValue()))
                        .toList();
        return Flux.concat(checks).then().onErrorStop(); // G11
    }

    @Override
    public Mono<Void> check(Connection connection) {
        Objects.requireNonNull(connection, "connection");
        return FencingGuard.currentLease().flatMap(lease -> check(connection, lease.name(), lease.token()));
    }

    @Override
    public <T> Mono<T> write(
            String resource, FencingToken token, Function<? super Connection, ? extends Publisher<? extends T>> work) {
        return observed(inTransaction(resource, token, null, work));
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
        return observed(inTransaction(resource, token, Objects.requireNonNull(operation, "operation"), work));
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
        String what = MySqlFence.what("update of", resource, token);
        Mono<Long> rows = updates.update(
                resource, token, updates.parse(sql), bind, work -> inTransaction(resource, token, null, work));
        return observed(new NestedWriteCheck(factory, resource).refuseInside(what, rows));
    }

    @Override
    public Mono<Long> update(String sql, UnaryOperator<Statement> bind) {
        Objects.requireNonNull(bind, "bind");
        updates.parse(sql);
        return FencingGuard.currentLease().flatMap(lease -> update(lease.name(), lease.token(), sql, bind));
    }

    @Override
    public Mono<Void> fenceRows(RowFence rows) {
        return observed(definitions.fenceRows(rows));
    }

    @Override
    public Mono<Void> advance(RowFence rows, String key, FencingToken token) {
        MySqlRowFence ofKey = new MySqlRowFence("advance of", rows, key, token);
        return observed(updates.advance(ofKey), ofKey.resource(), token);
    }

    @Override
    public Mono<Long> update(RowFence rows, String key, FencingToken token, String sql, UnaryOperator<Statement> bind) {
        Objects.requireNonNull(bind, "bind");
        return observed(updates.update(new MySqlRowFence("update of", rows, key, token), updates.parse(sql), bind));
    }

    private <T> Mono<T> inTransaction(
            String resource,
            FencingToken token,
            @Nullable String operation,
            Function<? super Connection, ? extends Publisher<? extends T>> work) {
        Objects.requireNonNull(work, "work");
        String what = fence.begin(resource, token, operation, Duration.ZERO).what();
        NestedWriteCheck write = new NestedWriteCheck(factory, resource);
        Function<Connection, Mono<String>> begin = connection -> Mono.deferContextual(
                        context -> text(connection, fence.begin(resource, token, operation, lease(context, token))))
                .onErrorMap(e -> ERRORS.ofFence(what, resource, token, e));
        return write.refuseInside(what, connections.<T>inGuardedTransaction(what, begin, write.mark(work)));
    }

    private Duration lease(ContextView context, FencingToken token) {
        return LeasedHolder.of(context, List.of(token), options).limit(options);
    }

    /** A reply without its row confirms nothing, so it counts as lost. */
    private static Mono<String> text(Connection connection, FenceCall call) {
        return Results.only(Results.statement(connection, call), String.class)
                .onErrorMap(NoSuchElementException.class, e -> new EOFException("the reply has no row"));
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
}
