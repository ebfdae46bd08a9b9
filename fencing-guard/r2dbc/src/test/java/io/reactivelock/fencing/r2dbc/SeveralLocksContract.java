package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.eventually;
import static io.reactivelock.Waiting.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.DelegatingLockClient;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * The rules of {@code lockAllAndWrite}. It uses no R2DBC driver, whose Netty version the Mutiny client cannot use. The
 * database has the guard's schema, and the table {@code log} with a column {@code resource}.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class SeveralLocksContract {
    protected static final FencingGuardOptions PATIENT = FencingGuardOptions.defaults()
            .cleanupAge(Duration.ZERO)
            .replyTimeout(PATIENCE.multipliedBy(3))
            .lockTimeout(PATIENCE.multipliedBy(2))
            .idleInTransactionTimeout(PATIENCE.multipliedBy(3));

    ForgetfulBackend backend;
    LockClient locks;
    private String run;
    private Sinks.One<String> resume;

    /** The work's connection. */
    @FunctionalInterface
    public interface Transaction {
        /** Runs a statement, and emits the last column of its first row, if it has one. */
        Mono<String> run(String sql);
    }

    /** Calls the guard at once, with the {@link #PATIENT} options. */
    protected abstract Mono<String> lockAllAndWrite(
            LockClient locks, List<LockRequest> requests, Function<Transaction, Mono<String>> work);

    protected abstract Mono<Void> advance(String resource, FencingToken token);

    protected abstract long number(String query);

    protected abstract boolean isPostgres();

    @BeforeEach
    void startWithAClient() {
        run = UUID.randomUUID().toString();
        resume = Sinks.one();
        backend = new ForgetfulBackend(true);
        backend.counter.set(100);
        locks = LockClient.create(backend);
        advance("creates the floor", token(1)).block(PATIENCE);
    }

    @AfterEach
    void endTheWork() {
        resume.tryEmitEmpty();
        locks.close().block(PATIENCE);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 100})
    void acquiresInNameOrderAndAdvancesEachFence(int count) { // E2
        List<LockRequest> reversed =
                IntStream.range(0, count).mapToObj(i -> request(count - 1 - i)).toList();

        assertThat(get(lockAllAndWrite(locks, reversed, tx -> insert(tx).thenReturn("done"))))
                .isEqualTo("done");

        assertThat(IntStream.range(0, count)).allMatch(i -> fence(i) == 101 + i);
        assertThat(written()).isOne();
        assertThat(backend.held).isEmpty();
    }

    @Test
    void rejectsAnEmptyARepeatedAndATooLongList() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> lockAllAndWrite(locks, List.of(), this::insert))
                .withMessage("requests must have 1 to 100 locks, but had 0");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> lockAllAndWrite(locks, requests(101, same -> same), this::insert))
                .withMessageEndingWith("but had 101");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> lockAllAndWrite(locks, List.of(request(0), request(1), request(0)), this::insert))
                .withMessageContaining(name(0) + "' twice");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sharesCommitsBetweenLocksWhereItCan(boolean hasKnownNames) {
        if (isPostgres()) {
            if (hasKnownNames) {
                call(5, tx -> Mono.empty()).block(PATIENCE);
            }
            call(5, this::insert).block(PATIENCE);

            String ofRun = " WHERE resource LIKE '" + run + "%'";
            assertThat(number("SELECT count(*) FROM (SELECT xmin::text FROM fencing_guard" + ofRun
                            + " UNION SELECT xmin::text FROM log" + ofRun + ") AS transactions"))
                    .isEqualTo(2);
        } else {
            call(5, tx -> Mono.empty()).block(PATIENCE);
            // one for all advances, and one for the work
            assertThat(commitsBetweenTwoCallsOnOneSession(hasKnownNames)).isBetween(1L, 2L);
        }
    }

    /** Mutiny borrows a connection for each commit, so two calls need not meet on a session at once. */
    private long commitsBetweenTwoCallsOnOneSession(boolean hasKnownNames) {
        Map<String, Long> bySession = new HashMap<>();
        while (true) {
            run = hasKnownNames ? run : UUID.randomUUID().toString();
            String[] seen = get(call(
                            5,
                            tx -> tx.run("SELECT CONNECTION_ID()")
                                    .zipWhen(
                                            id -> tx.run("SHOW SESSION STATUS LIKE 'Com_commit'"),
                                            (id, n) -> id + " " + n)))
                    .split(" ", -1);
            Long earlier = bySession.put(seen[0], Long.parseLong(seen[1]));
            if (earlier != null) {
                return Long.parseLong(seen[1]) - earlier;
            }
        }
    }

    @Test
    void holdersOfAPermitWorkAtTheSameTime() {
        LockClient client = LockClient.create(InMemoryLockBackend.create());
        List<CompletableFuture<String>> calls = IntStream.rangeClosed(1, 3)
                .mapToObj(i -> open(client, List.of(request(0).permits(1, 4), request(i))))
                .toList();

        resume.tryEmitValue("done");

        assertThat(calls).allSatisfy(call -> assertThat(call).succeedsWithin(PATIENCE));
        assertThat(written()).isEqualTo(3);
        assertThat(fence(0)).isZero();
        client.close().block(PATIENCE);
    }

    @Test
    void fencesALeaseOfAllPermits() {
        LockClient client = LockClient.create(InMemoryLockBackend.create());

        lockAllAndWrite(client, List.of(request(0).permits(4, 4), request(1)), this::insert)
                .block(PATIENCE);

        assertThat(fence(0)).isPositive();
        client.close().block(PATIENCE);
    }

    @Test
    void locksEachFenceDuringTheWork() {
        call(3, tx -> Mono.empty()).block(PATIENCE);
        CompletableFuture<String> call = open(requests(3, same -> same));

        assertThat(number("SELECT count(*) FROM (SELECT resource FROM fencing_guard WHERE resource IN ('" + name(0)
                        + "', '" + name(1) + "', '" + name(2) + "') FOR UPDATE SKIP LOCKED) AS free"))
                .isZero();

        resume.tryEmitValue("done");
        assertThat(call).succeedsWithin(PATIENCE).isEqualTo("done");
    }

    @Test
    void recoversFromMoreHigherFencesThanOneLockHasGrants() { // D4
        int count = PATIENT.grants() + 1;
        for (int i = 0; i < count; i++) {
            advance(name(i), token(10_000L * (i + 1))).block(PATIENCE);
        }
        AtomicInteger runs = new AtomicInteger();

        lockAllAndWrite(
                        locks,
                        requests(count, this::heldForAnHour),
                        tx -> insert(tx).doFirst(runs::incrementAndGet))
                .block(PATIENCE);

        assertThat(runs).hasValue(1);
        assertThat(IntStream.range(0, count)).allMatch(i -> fence(i) > 10_000L * (i + 1));
        assertThat(written()).isOne();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void failsAfterTheLastGrantOfOneLock(int higher) { // D4
        ForgetfulBackend stubborn = new ForgetfulBackend(false);
        LockClient client = LockClient.create(stubborn);
        advance(name(higher), token(10_000)).block(PATIENCE);

        assertThatThrownBy(() -> lockAllAndWrite(client, requests(2, this::heldForAnHour), this::insert)
                        .block(PATIENCE))
                .isInstanceOfSatisfying(
                        StaleTokenException.class, e -> assertThat(e.resource()).isEqualTo(name(higher)));

        assertThat(stubborn.grants).hasValue(2 * PATIENT.grants());
        assertThat(stubborn.held).isEmpty();
        assertThat(written()).isZero();
        client.close().block(PATIENCE);
    }

    @Test
    void releasesTheEarlierLocksAfterATimeoutInSpiteOfAMinimumHold() { // C10
        backend.held.put(name(1), new Holder(1, 1));
        List<LockRequest> requests =
                List.of(heldForAnHour(request(0)), request(1).waitTime(Duration.ofMillis(50)));

        assertThatThrownBy(() -> lockAllAndWrite(locks, requests, this::insert).block(PATIENCE))
                .isInstanceOf(LockTimeoutException.class);

        assertThat(backend.held).containsOnlyKeys(name(1));
    }

    @Test
    void failedWorkRollsBackAndKeepsOnlyAMinimumHold() { // C10
        List<LockRequest> requests = List.of(request(0), heldForAnHour(request(1)), request(2));

        assertThatThrownBy(() ->
                        lockAllAndWrite(locks, requests, this::insertAndFail).block(PATIENCE))
                .hasMessage("overdrawn");

        assertThat(written()).isZero();
        assertThat(backend.held).containsOnlyKeys(name(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 50, 99})
    void lossOfAnyLockRollsBackAndReleasesTheOthers(int lost) { // B7
        CompletableFuture<String> call = open(
                requests(100, one -> one.name().equals(name(lost)) ? one.renewalInterval(Duration.ofMillis(50)) : one));

        backend.held.remove(name(lost));

        assertThat(call).failsWithin(PATIENCE).withThrowableThat().withCauseInstanceOf(LeaseLostException.class);
        assertRolledBackAndReleased();
    }

    @Test
    void failedNestedCallKeepsItsAdvance() { // A17
        Lease outer = get(locks.acquire(request(1)));
        LockClient nested = new DelegatingLockClient(locks) {
            @Override
            public <T> Mono<T> withLock(
                    LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
                return super.<T>withLock(request, work).contextWrite(outer::putInto);
            }
        };

        assertThatThrownBy(() -> lockAllAndWrite(nested, requests(2, LockRequest::reentrant), this::insertAndFail)
                        .block(PATIENCE))
                .hasMessage("overdrawn");

        assertThat(fence(1)).isEqualTo(outer.token().value());
        assertThat(backend.held).containsOnlyKeys(name(1));
    }

    /** The next call waits for the fences, and so for the end of the first transaction. */
    void assertRolledBackAndReleased() {
        resume.tryEmitEmpty();
        eventually(() -> assertThat(backend.held).isEmpty());
        call(2, this::insert).block(PATIENCE);
        assertThat(written()).isOne();
    }

    /** Starts a call, and returns its future result once its work has inserted a row. */
    CompletableFuture<String> open(List<LockRequest> requests) {
        return open(locks, requests);
    }

    private CompletableFuture<String> open(LockClient client, List<LockRequest> requests) {
        Sinks.Empty<Void> inserted = Sinks.empty();
        CompletableFuture<String> result = lockAllAndWrite(
                        client,
                        requests,
                        tx -> insert(tx)
                                .doOnSuccess(done -> inserted.tryEmitEmpty())
                                .then(resume.asMono()))
                .toFuture();
        inserted.asMono().or(Mono.fromFuture(result, true).then()).block(PATIENCE);
        return result;
    }

    Mono<String> call(int count, Function<Transaction, Mono<String>> work) {
        return lockAllAndWrite(locks, requests(count, same -> same), work);
    }

    List<LockRequest> requests(int count, UnaryOperator<LockRequest> terms) {
        return IntStream.range(0, count).mapToObj(this::request).map(terms).toList();
    }

    LockRequest request(int position) {
        return LockRequest.of(name(position)).waitTime(PATIENCE).leaseTime(Duration.ofHours(1));
    }

    private LockRequest heldForAnHour(LockRequest request) {
        return request.holdAtLeast(Duration.ofHours(1));
    }

    String name(int position) {
        return run + ":" + (1_000 + position);
    }

    Mono<String> insert(Transaction tx) {
        return tx.run("INSERT INTO log (resource) VALUES ('" + run + "')");
    }

    private Mono<String> insertAndFail(Transaction tx) {
        return insert(tx).then(Mono.error(new IllegalStateException("overdrawn")));
    }

    long written() {
        return number("SELECT count(*) FROM log WHERE resource = '" + run + "'");
    }

    private long fence(int position) {
        return number("SELECT coalesce(max(token), 0) FROM fencing_guard WHERE resource = '" + name(position) + "'");
    }

    static FencingToken token(long value) {
        return new FencingToken(value, new Holder(1, value));
    }

    /** Adds the tests for an API whose calls can be cancelled. */
    public abstract static class Cancellable extends SeveralLocksContract {
        @Test
        void cancellationRollsBackAndReleasesAllLocks() {
            open(requests(100, same -> same)).cancel(true);

            // The cancellation may first have to reach an event loop, and must not race with the end of the work.
            eventually(() -> assertThat(backend.held).isEmpty());
            assertRolledBackAndReleased();
        }

        @Test
        void cancellationDuringTheWaitReleasesTheEarlierLocks() {
            backend.held.put(name(1), new Holder(1, 1));
            CompletableFuture<String> call = call(2, this::insert).toFuture();
            eventually(() -> assertThat(backend.held).containsKey(name(0)));

            call.cancel(true);

            eventually(() -> assertThat(backend.held).containsOnlyKeys(name(1)));
        }
    }
}
