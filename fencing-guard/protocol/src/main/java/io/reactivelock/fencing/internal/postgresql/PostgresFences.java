package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.CallRunner;
import io.reactivelock.fencing.internal.Fences;
import io.reactivelock.fencing.internal.GuardTransaction;
import io.reactivelock.fencing.internal.KeepAlive;
import io.reactivelock.fencing.internal.LeaseLookup;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.SessionState;
import io.reactivelock.fencing.internal.TransactionFence;
import io.reactivelock.fencing.internal.Update;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.postgresql.BulkAdvance;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.fencing.postgresql.HolderSilence;
import io.reactivelock.fencing.postgresql.OperatorCalls;
import io.reactivelock.fencing.postgresql.PostgresFence;
import io.reactivelock.fencing.postgresql.RowFence;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The guard that sends the calls of {@link PostgresFence}.
 *
 * <p>The server compares each token, because the client can pause between a comparison of its own and the write. A
 * check locks the fence's row until its transaction ends. The next holder's advance must wait for that row, so the
 * checked transaction either commits before that holder reads, or not at all. (E1)
 */
final class PostgresFences implements Fences {
    /** Begins a transaction of the guard, whatever defaults an application has given its session. */
    static final String OWN_BEGIN = "BEGIN ISOLATION LEVEL READ COMMITTED READ WRITE";

    private static final String STATEMENT_TIMEOUT = "57014";
    private static final String NO_ROUTINE = "42883";

    private static final Logger LOG = Loggers.getLogger(PostgresFences.class);

    private final CallRunner<?> runner;
    private final PostgresDialect dialect;
    private final FenceErrors errors;
    private final LeaseLookup leases;
    private final PostgresFence fence;
    private final String advanceSql;
    private final ReplyTimeouts firstLook = KeepAlive.newTimer();

    PostgresFences(CallRunner<?> runner, PostgresDialect dialect, LeaseLookup leases) {
        this.runner = runner;
        this.dialect = dialect;
        this.errors = dialect.errors();
        this.leases = leases;
        this.advanceSql = "SELECT WHERE fencing_guard_advance_3(" + PostgresText.LEASE + ", "
                + runner.options().lockTimeout().toMillis() + ") ISNULL";
        this.fence = PostgresFence.create(runner.options());
    }

    @Override
    public Mono<Void> createSchema() {
        FenceCall call = fence.createSchema();
        InstalledSchema schema = dialect.schema();
        return runner.execute(
                call.what(),
                link -> commit(link, call)
                        .doOnNext(created -> schema.upgraded())
                        .then(schema.warnOfGaps(link)));
    }

    @Override
    public Mono<Void> verifySchema() {
        FenceCall call = fence.verifySchema();
        InstalledSchema schema = dialect.schema();
        return runner.query(
                call.what(),
                link -> link.row(call)
                        .then(schema.requireTriggers(link, call.what()))
                        .then(schema.warnOfGaps(link)));
    }

    @Override
    public Mono<Void> enforce(String table, String resource) {
        return committed(fence.enforce(table, resource)).then();
    }

    @Override
    public Mono<Void> lift(String table) {
        return committed(fence.lift(table)).then();
    }

    @Override
    public Mono<Void> fenceRows(RowFence rows) {
        return committed(fence.fenceRows(rows)).then();
    }

    @Override
    public Call<Void> advance(String resource, FencingToken token) {
        FenceCall call = advanceCall(resource, token);
        return new Call<>(
                call.what(),
                runner.execute(
                        call.what(), link -> ofFence(call, commit(link, call)).then()));
    }

    /** Each lease sends this call, so it binds only the values that change, and replies without a row. */
    private FenceCall advanceCall(String resource, FencingToken token) {
        FenceCall full = fence.advance(resource, token);
        return new FenceCall(full.what(), advanceSql, 0, full.parameters().subList(0, 3));
    }

    /** A cancel takes effect after the running statement. */
    @Override
    public Call<Void> advance(Map<String, FencingToken> tokens, Supplier<BiConsumer<String, FencingToken>> progress) {
        BulkAdvance all = fence.advance(tokens);
        String what = all.call().what();
        return new Call<>(
                what,
                Mono.fromSupplier(progress)
                        .flatMap(advanced -> runner.execute(
                                what,
                                link -> Mono.just(all)
                                        .expand(next -> advance(link, next, advanced))
                                        .then())));
    }

    private Mono<BulkAdvance> advance(
            MonitoredSession<?> link, BulkAdvance next, BiConsumer<String, FencingToken> advanced) {
        if (next.isDone() || link.isCancelled()) {
            return Mono.empty();
        }
        FenceCall call = next.call();
        return ofFence(call, commit(link, call)).map(reply -> {
            next.advanced(reply.number()).forEach(one -> advanced.accept(one.getKey(), one.getValue()));
            return next.answered(reply.number());
        });
    }

    @Override
    public Mono<Void> advance(RowFence rows, String key, FencingToken token) {
        return committed(fence.advance(rows, key, token)).then();
    }

    /**
     * The caller does not wait, because it may hold the pool's only connection. A short statement timeout ends the wait
     * for a fence before the lock timeout can.
     */
    @Override
    public void endStuckHolder(String resource, FencingToken token, FencingGuardException error) {
        if (errors.isLockTimeout(error) || hasState(error, STATEMENT_TIMEOUT)) {
            FenceCall call = OperatorCalls.endStuck(resource, token);
            committed(call)
                    .onErrorResume(e -> hasState(e, NO_ROUTINE), outdated -> committed(ofPreviousRelease(call)))
                    .subscribe(
                            null,
                            e -> LOG.warn(
                                    "Could not look for a holder that blocks its successor on resource '" + resource
                                            + "'; end that holder's session if it stays",
                                    e));
        }
    }

    private boolean hasState(Throwable translated, String state) {
        Throwable cause = translated.getCause();
        return cause != null && state.equals(dialect.state(cause));
    }

    private static FenceCall ofPreviousRelease(FenceCall call) {
        return new FenceCall(call.what(), call.sql().replace("_2(", "("), call.first(), call.parameters());
    }

    /** After a lock timeout, a second statement finds the blocking session, so that the error can name it. */
    @Override
    public Call<Boolean> fenceOff(String resource, long upTo) {
        FenceCall call = OperatorCalls.fenceOff(resource, upTo, runner.options());
        Mono<String> blocker = ask(OperatorCalls.blocker(resource)).onErrorReturn("");
        return new Call<>(
                call.what(),
                committed(call)
                        .map(reply -> reply.count() > 0)
                        .onErrorResume(
                                errors::isLockTimeout,
                                timeout -> blocker.flatMap(
                                        session -> Mono.error(OperatorCalls.blocked(call, session, timeout)))));
    }

    @Override
    public Mono<String> highestToken(String resource) {
        return ask(OperatorCalls.highestToken(resource));
    }

    @Override
    public Mono<Void> check(MonitoredSession<?> callers, String resource, FencingToken token) {
        return check(callers, fence.check(resource, token), List.of(token));
    }

    @Override
    public Mono<Void> check(MonitoredSession<?> callers, Map<String, FencingToken> tokens) {
        return check(callers, fence.check(tokens), List.copyOf(tokens.values()));
    }

    /**
     * Checks in a caller's transaction. In auto-commit, the fence's lock would end with the check and protect nothing.
     * If the driver does not know the state, a statement therefore goes ahead that fails outside a transaction. (E5)
     */
    private Mono<Void> check(MonitoredSession<?> callers, FenceCall call, List<FencingToken> tokens) {
        return Mono.deferContextual(context -> {
                    KeepAlive holder = KeepAlive.of(leases, context, tokens, runner.options());
                    Mono<Reply> check = ofFence(call, callers.send(holder.limited(call)));
                    Mono<Reply> inTransaction = switch (callers.session().state()) {
                        case OPEN -> check;
                        case UNKNOWN -> MonitoredSession.pipeline(callers.send(PostgresFence.stillOpen()), check);
                        case AUTO_COMMIT -> Mono.error(FenceErrors.autoCommit(call.what()));
                    };
                    return inTransaction.doOnSuccess(passed -> keepAlive(holder, callers));
                })
                .onErrorMap(e -> errors.own(call.what(), Stage.OPEN, e))
                .then();
    }

    /** BEGIN and the check take one round trip. */
    @Override
    public GuardTransaction.Plan write(String resource, FencingToken token, @Nullable String operation) {
        FenceCall call = operation == null ? fence.check(resource, token) : fence.checkOnce(resource, token, operation);
        return dialect.form(
                operation == null ? fence.write(resource, token) : call.what(),
                transaction -> begin(transaction, call, token).map(reply -> operation == null || reply.isTrue()),
                PostgresFence.commit());
    }

    /** An entry keeps its token the highest until the transaction ends, so the commit needs no check. */
    @Override
    public GuardTransaction.Plan entering(
            GuardTransaction.Plan write, String resource, FencingToken token, SortedMap<String, FencingToken> others) {
        return write.afterOpen(transaction -> {
            MonitoredSession<?> link = transaction.monitored();
            TransactionFence entries = transactionFence(link, write.description(), others, new SessionState());
            return dialect.learnVersion(link).then(link.limit(Mono.defer(entries::check)));
        });
    }

    @Override
    public BiFunction<String, FencingToken, GuardTransaction.Plan> advancingWrites() {
        return this::advancingWrite;
    }

    /**
     * Advances inside the work's transaction, which saves a commit. The server declines for a new fence and above READ
     * COMMITTED. The guard then rolls back, commits the advance alone, and begins again, in one more round trip. (E2)
     */
    private GuardTransaction.Plan advancingWrite(String resource, FencingToken token) {
        FenceCall enter = fence.tryEnter(resource, token);
        Function<GuardTransaction<?>, Mono<Reply>> apart = transaction -> {
            PostgresScript script = advancing(new PostgresScript().add("ROLLBACK"), Map.of(resource, token));
            Mono<Reply> advance = transaction.monitored().send(script.toSql(false));
            return MonitoredSession.pipeline(
                    ofFence(enter, advance), begin(transaction, fence.check(resource, token), token));
        };
        return dialect.form(
                fence.write(resource, token),
                transaction -> begin(transaction, enter, token)
                        .flatMap(reply -> reply.isTrue()
                                ? Mono.just(true)
                                : apart.apply(transaction).thenReturn(true)),
                PostgresFence.commit());
    }

    private Mono<Reply> begin(GuardTransaction<?> transaction, FenceCall check, FencingToken token) {
        KeepAlive holder = KeepAlive.of(leases, transaction.context(), List.of(token), runner.options());
        transaction.keepAliveDuringWork(() -> keepAlive(holder, transaction.monitored()));
        return ofFence(check, dialect.begin(transaction.monitored(), holder.limited(check)));
    }

    /**
     * Sends keep-alives while the server reports a checked transaction. The idle timeout that ends the transaction of a
     * paused holder would otherwise end that of a live holder too, whose work waits for another service.
     */
    private Disposable keepAlive(KeepAlive holder, MonitoredSession<?> link) {
        return holder.start(firstLook, link.session(), HolderSilence.SIGN, Reply::isTrue);
    }

    @Override
    public TransactionFence transactionFence(
            MonitoredSession<?> callers, String what, SortedMap<String, FencingToken> tokens, SessionState notes) {
        return new PostgresTransactionFence(callers, this, dialect, what, tokens, notes);
    }

    @Override
    public void requireWrite(String sql) {
        fence.requireWrite(sql);
    }

    @Override
    public Update update(String resource, FencingToken token, String sql) {
        return update(fence.update(resource, token, sql), () -> fence.confirm(resource, token));
    }

    @Override
    public Update update(RowFence rows, String key, FencingToken token, String sql) {
        return update(fence.update(rows, key, token, sql), () -> fence.confirm(rows, key, token));
    }

    /** With a count of 0, the server may not have evaluated the fence, so a second statement confirms the token. */
    private Update update(FenceCall call, Supplier<FenceCall> confirm) {
        return new Update(
                call.what(),
                call.first(),
                true,
                values -> runner.executeUserSql(
                        call.what(),
                        link -> PostgresDialect.confirmed(call.what(), link.send(Sql.of(call, values.list())))
                                .flatMap(reply -> {
                                    if (!reply.rows().isEmpty()) {
                                        return Mono.just(reply.number());
                                    }
                                    return reply.count() > 0
                                            ? Mono.just(reply.count())
                                            : commit(link, confirm.get()).thenReturn(0L);
                                })));
    }

    private Mono<String> ask(FenceCall call) {
        return runner.query(call.what(), link -> link.row(call).map(Reply::text));
    }

    /** Returns the resource, the token and the holder as the guard's routines take them. */
    List<Object> parameters(String resource, FencingToken token) {
        return fence.confirm(resource, token).parameters();
    }

    /** Adds a whole transaction that advances the fences to a script, unless there are none. */
    PostgresScript advancing(PostgresScript script, Map<String, FencingToken> tokens) {
        if (tokens.isEmpty()) {
            return script;
        }
        script.add(OWN_BEGIN);
        tokens.forEach((resource, token) -> {
            FenceCall call = advanceCall(resource, token);
            script.add(call.sql(), call.parameters());
        });
        return script.add("COMMIT");
    }

    private Mono<Reply> committed(FenceCall call) {
        return runner.execute(call.what(), link -> commit(link, call));
    }

    private static Mono<Reply> commit(MonitoredSession<?> link, FenceCall call) {
        return PostgresDialect.confirmed(call.what(), link.send(call));
    }

    /** Explains the lock timeout of a statement that waits only for a fence. */
    private Mono<Reply> ofFence(FenceCall call, Mono<Reply> statement) {
        return statement.onErrorMap(e -> errors.ofFence(call.what(), e));
    }
}
