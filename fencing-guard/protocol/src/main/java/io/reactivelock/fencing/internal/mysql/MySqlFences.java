package io.reactivelock.fencing.internal.mysql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.GuardObservation;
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
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.fencing.postgresql.PostgresFence;
import io.reactivelock.fencing.postgresql.RowFence;
import io.reactivelock.shared.internal.KnownTurns;
import io.reactivelock.shared.internal.TurnState;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * The guard that sends the calls of {@link MySqlFenceSql}.
 *
 * <p>An advance that meets an earlier holder commits separately. It may have to terminate that session, and it looks
 * for the session in short transactions, which cannot run inside the work's. (E2, E13)
 */
final class MySqlFences implements Fences {
    private static final Pattern ENDED = Pattern.compile("(\\p{XDigit}++):(\\d++)");

    private final CallRunner<?> runner;
    private final MySqlDialect dialect;
    private final MySqlErrors errors;
    private final LeaseLookup leases;
    private final MySqlFenceSql fence;
    private final MySqlDefinitions definitions;
    private final MySqlUpdates updates;
    private final GuardObservation observation;
    private final MySqlReleasedTriggers releasedTriggers;
    private final MySqlShortcuts shortcuts;
    private final MySqlGenerations generations;
    private final MySqlSettings settings;
    private final MySqlWarnings warnings = new MySqlWarnings();

    MySqlFences(CallRunner<?> runner, MySqlDialect dialect, LeaseLookup leases) {
        this.runner = runner;
        this.releasedTriggers = new MySqlReleasedTriggers(runner);
        this.dialect = dialect;
        this.errors = dialect.errors();
        this.leases = leases;
        this.observation = GuardObservation.of(runner.options());
        this.fence = new MySqlFenceSql(runner.options());
        this.shortcuts = new MySqlShortcuts(errors);
        this.generations = new MySqlGenerations(errors);
        this.settings = new MySqlSettings(errors);
        this.definitions = new MySqlDefinitions(runner, errors, shortcuts, generations);
        this.updates = new MySqlUpdates(runner, errors, settings);
    }

    @Override
    public Mono<Void> createSchema() {
        return definitions.createSchema();
    }

    @Override
    public Mono<Void> verifySchema() {
        return definitions.verifySchema();
    }

    @Override
    public Mono<Void> enforce(String table, String resource) {
        return definitions.enforce(table, resource).doOnSuccess(done -> releasedTriggers.forget());
    }

    @Override
    public Mono<Void> lift(String table) {
        return definitions.lift(table);
    }

    @Override
    public Mono<Void> fenceRows(RowFence rows) {
        return definitions.fenceRows(rows);
    }

    @Override
    public Call<Void> advance(String resource, FencingToken token) {
        FenceCall call = fence.advance(resource, token);
        return new Call<>(
                call.what(), runner.callProcedures(call.what(), link -> advance(link, resource, token, call)));
    }

    /** A cancel takes effect after the running statement. */
    @Override
    public Call<Void> advance(Map<String, FencingToken> tokens, Supplier<BiConsumer<String, FencingToken>> progress) {
        SortedMap<String, FencingToken> sorted = inOrder(tokens);
        String what = fence.advance(
                        sorted.firstKey(), sorted.values().iterator().next())
                .what();
        return new Call<>(
                what,
                Mono.fromSupplier(progress)
                        .flatMap(advanced -> runner.callProcedures(
                                what,
                                link -> Flux.fromIterable(sorted.entrySet())
                                        .takeWhile(one -> !link.isCancelled())
                                        .concatMap(one -> advance(
                                                        link,
                                                        one.getKey(),
                                                        one.getValue(),
                                                        fence.advance(one.getKey(), one.getValue()))
                                                .doOnSuccess(done -> advanced.accept(one.getKey(), one.getValue())))
                                        .then())));
    }

    /** The procedure commits, so a lost reply leaves the outcome unknown. The same holder may repeat it. (E3) */
    private Mono<Void> advance(MonitoredSession<?> link, String resource, FencingToken token, FenceCall call) {
        return link.withRow(send(link, call, "fencing_guard_advance_2"))
                .doOnNext(this::reportEnded)
                .onErrorMap(e -> errors.own(call.what(), Stage.COMMIT, errors.ofFence(call.what(), resource, token, e)))
                .then();
    }

    /** Sends a call, or else the procedure of the first generation that has the same parameters. */
    private Mono<Reply> send(MonitoredSession<?> link, FenceCall call, String released) {
        return generations.send(
                link, () -> link.send(call), () -> link.send(MySqlFenceSql.ofFirstGeneration(call, released)));
    }

    private Mono<Reply> sendCheck(MonitoredSession<?> link, String resource, FencingToken token, ContextView context) {
        return send(link, fence.check(resource, token, lease(context, token)), "fencing_guard_check");
    }

    @Override
    public Mono<Void> advance(RowFence rows, String key, FencingToken token) {
        return updates.advance(new MySqlRowFence("advance of", rows, key, token));
    }

    @Override
    public Call<Boolean> fenceOff(String resource, long upTo) {
        FenceCall call = fence.fenceOff(resource, upTo);
        return new Call<>(
                call.what(),
                runner.callProcedures(
                        call.what(),
                        link -> link.withRow(send(link, call, "fencing_guard_fence_off_2"))
                                .doOnNext(this::reportEnded)
                                .map(reply -> reply.text().equals(MySqlFenceSql.COMMITTED))
                                .onErrorMap(e -> errors.ofFence(call.what(), e))));
    }

    /** Fails on a replica as a write does, so that the connection is replaced. (E18) */
    @Override
    public Mono<String> highestToken(String resource) {
        FenceCall call = MySqlFenceSql.highestToken(resource);
        return runner.query(
                call.what(),
                link -> link.row(call).map(reply -> {
                    if (reply.text().equals(MySqlFenceSql.READ_ONLY)) {
                        link.markUnusable();
                        throw MySqlErrors.notServing(call.what(), "its fence may be outdated", null);
                    }
                    return reply.text();
                }));
    }

    @Override
    public Mono<Void> check(MonitoredSession<?> callers, String resource, FencingToken token) {
        String what = MySqlFenceSql.what("check of", resource, token);
        return Mono.deferContextual(context -> {
                    Mono<Reply> check = Mono.defer(() -> sendCheck(callers, resource, token, context));
                    // All turns have one token, so it cannot show that a snapshot lacks an earlier turn's commit. (A20)
                    return KnownTurns.of(token, context).stream().anyMatch(TurnState::followsWrite)
                            ? callers.send("SET @fencing_guard_turn = 1").then(check)
                            : check;
                })
                .onErrorMap(e -> errors.ofCaller(what, errors.ofFence(what, resource, token, e)))
                .then();
    }

    @Override
    public Mono<Void> check(MonitoredSession<?> callers, Map<String, FencingToken> tokens) {
        if (tokens.size() > PostgresFence.MAX_RESOURCES) {
            throw new IllegalArgumentException(
                    "tokens must have at most " + PostgresFence.MAX_RESOURCES + " resources, but had " + tokens.size());
        }
        return Flux.fromIterable(inOrder(tokens).entrySet())
                .concatMap(one -> check(callers, one.getKey(), one.getValue()))
                .then();
    }

    /** Only the procedure's own row confirms the commit. */
    @Override
    public GuardTransaction.Plan write(String resource, FencingToken token, @Nullable String operation) {
        String what = MySqlFenceSql.whatOfWrite(resource, token, operation);
        return new GuardTransaction.Plan(
                what,
                transaction -> {
                    MonitoredSession<?> link = transaction.monitored();
                    FenceCall begin = fence.begin(resource, token, operation, lease(transaction.context(), token));
                    return link.withRow(send(link, begin, "fencing_guard_begin"))
                            .doOnNext(this::reportEnded)
                            .onErrorMap(e -> errors.ofFence(what, resource, token, e))
                            .map(reply -> MySqlDialect.begun(transaction, reply));
                },
                transaction -> dialect.commit(transaction.monitored(), what));
    }

    /**
     * An entry holds no token, so a check precedes the commit. It also replaces the id by which an enforced table
     * recognises the transaction, so the write's own token passes again.
     */
    @Override
    public GuardTransaction.Plan entering(
            GuardTransaction.Plan write, String resource, FencingToken token, SortedMap<String, FencingToken> others) {
        String what = write.description();
        Function<MonitoredSession<?>, TransactionFence> entries =
                link -> transactionFence(link, what, others, new SessionState());
        return write.afterOpen(transaction -> {
                    MonitoredSession<?> link = transaction.monitored();
                    TransactionFence entry = entries.apply(link);
                    transaction.cleanUpWith(Mono.defer(() -> entry.rollBack(Mono.empty())));
                    return entry.open(new TreeMap<>())
                            .then(sendCheck(link, resource, token, transaction.context()))
                            .then(transaction.compare(others, entry::highestToken));
                })
                .beforeCommit(transaction -> transaction
                        .monitored()
                        .limit(entries.apply(transaction.monitored()).check())
                        .onErrorMap(e -> errors.own(what, Stage.OPEN, e)));
    }

    @Override
    public BiFunction<String, FencingToken, GuardTransaction.Plan> advancingWrites() {
        return this::advancingWrite;
    }

    /** Returns a write that first advances the fence. If that advance commits separately, a normal begin follows. */
    private GuardTransaction.Plan advancingWrite(String resource, FencingToken token) {
        GuardTransaction.Plan write = write(resource, token, null);
        String what = write.description();
        return new GuardTransaction.Plan(
                what,
                transaction -> advanceForWrite(transaction, what, resource, token)
                        .doOnNext(this::reportEnded)
                        .onErrorMap(e -> errors.ofFence(what, resource, token, e))
                        .flatMap(reply -> reply.text().equals(MySqlFenceSql.COMMITTED)
                                ? write.open().apply(transaction)
                                : Mono.just(MySqlDialect.begun(transaction, reply))),
                write.commit());
    }

    /**
     * Sends {@link MySqlFenceSql#quickBegin}, or else a separate advance. A cluster needs the latter, because only a
     * commit proves that this node has applied the previous holder's writes. (E2)
     */
    private Mono<Reply> advanceForWrite(
            GuardTransaction<?> transaction, String what, String resource, FencingToken token) {
        MonitoredSession<?> link = transaction.monitored();
        Supplier<Mono<Reply>> quick =
                () -> link.send(fence.quickBegin(resource, token, lease(transaction.context(), token)));
        Supplier<Mono<Reply>> separate = () -> send(link, fence.advance(resource, token), "fencing_guard_advance_2");
        return link.withRow(settings.of(link, what)
                .flatMap(server -> server.isInCluster()
                        ? separate.get()
                        : shortcuts.send("fencing_guard_quick_begin", quick, separate)));
    }

    @Override
    public TransactionFence transactionFence(
            MonitoredSession<?> callers, String what, SortedMap<String, FencingToken> tokens, SessionState notes) {
        return new MySqlTransactionFence(callers, this, errors, what, tokens, notes);
    }

    MySqlFenceSql sql() {
        return fence;
    }

    MySqlShortcuts shortcuts() {
        return shortcuts;
    }

    MySqlGenerations generations() {
        return generations;
    }

    MySqlSettings settings() {
        return settings;
    }

    MySqlWarnings warnings() {
        return warnings;
    }

    MySqlReleasedTriggers releasedTriggers() {
        return releasedTriggers;
    }

    /** Reports the sessions that a procedure lists in its second column, if it has one, as "resource:session". */
    void reportEnded(Reply reply) {
        for (List<@Nullable Object> row : reply.rows()) {
            Matcher ended = ENDED.matcher(row.size() > 1 ? String.valueOf(row.get(1)) : "");
            while (ended.find()) {
                String resource = new String(HexFormat.of().parseHex(ended.group(1)), UTF_8);
                observation.sessionEnded(resource, Long.parseLong(ended.group(2)));
            }
        }
    }

    @Override
    public void requireWrite(String sql) {
        updates.parse(sql);
    }

    @Override
    public Update update(String resource, FencingToken token, String sql) {
        return updates.update(resource, token, sql, () -> write(resource, token, null));
    }

    @Override
    public Update update(RowFence rows, String key, FencingToken token, String sql) {
        return updates.update(new MySqlRowFence("update of", rows, key, token), sql);
    }

    /** A check stores this time in the fence. After it, the next holder may end the session if it is idle. (E13) */
    private Duration lease(ContextView context, FencingToken token) {
        return KeepAlive.of(leases, context, List.of(token), runner.options()).limit(runner.options());
    }

    /** Sorts by name, so that all callers lock the fences in the same order. (E15) */
    private static SortedMap<String, FencingToken> inOrder(Map<String, FencingToken> tokens) {
        if (tokens.isEmpty()) {
            throw new IllegalArgumentException("tokens must not be empty");
        }
        tokens.forEach(MySqlArguments::requireResource);
        return new TreeMap<>(Map.copyOf(tokens));
    }
}
