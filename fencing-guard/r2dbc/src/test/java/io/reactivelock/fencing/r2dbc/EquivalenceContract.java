package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.EquivalenceSubject.Transaction;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;

/**
 * Runs each scenario through {@code lockAndWrite} and through {@code write} inside {@code withLock}, with a known and
 * a new lock name. All four must have the same result, except that failed work may undo its advance. (E2)
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class EquivalenceContract {
    private static final FencingGuardOptions PATIENT = FencingGuardOptions.defaults()
            .replyTimeout(PATIENCE.multipliedBy(3))
            .lockTimeout(PATIENCE.multipliedBy(2))
            .idleInTransactionTimeout(PATIENCE.multipliedBy(3));

    EquivalenceSubject guard;
    private ForgetfulBackend backend;
    LockClient locks;
    private String run;

    /** The token of an earlier holder. The first grant of a test has the next value. */
    private FencingToken earlier = token(1);

    /** Ends the work that {@link #open} has started. */
    private Sinks.Empty<Void> resume;

    /** The form of a call, and whether its lock name already has a fence. */
    public enum Form {
        TWO_CALLS_KNOWN_NAME,
        TWO_CALLS_NEW_NAME,
        LOCK_AND_WRITE_KNOWN_NAME,
        LOCK_AND_WRITE_NEW_NAME;

        boolean isLockAndWrite() {
            return this == LOCK_AND_WRITE_KNOWN_NAME || this == LOCK_AND_WRITE_NEW_NAME;
        }

        boolean isKnownName() {
            return this == TWO_CALLS_KNOWN_NAME || this == LOCK_AND_WRITE_KNOWN_NAME;
        }
    }

    /** Opens a guard with at least four connections. Its database has the guard's schema. */
    protected abstract EquivalenceSubject openSubject();

    @BeforeAll
    void createTheTable() {
        guard = openSubject().with(PATIENT);
        guard.execute("CREATE TABLE written (run varchar(36))");
        await(guard.advance("creates the floor", earlier));
    }

    @AfterAll
    void closeTheSubject() {
        guard.close();
    }

    @BeforeEach
    void startAboveAllFences() {
        run = UUID.randomUUID().toString();
        resume = Sinks.empty();
        earlier = token(earlier.value() + 1_000);
        backend = new ForgetfulBackend(true);
        backend.counter.set(earlier.value());
        locks = LockClient.create(backend);
    }

    @AfterEach
    void endTheWork() {
        resume.tryEmitEmpty();
        await(locks.close());
    }

    @ParameterizedTest
    @EnumSource
    void rejectsAnEarlierHolderAfterWorkThatWroteNothing(Form form) {
        LockRequest request = request(form);

        await(call(form, request, tx -> Mono.empty()));

        assertStale(guard.write(request.name(), earlier, this::insert));
    }

    @ParameterizedTest
    @EnumSource
    void failedWorkRollsBackAndOnlyLockAndWriteMayUndoTheAdvance(Form form) {
        LockRequest request = request(form);
        long before = fence(request);

        assertThatThrownBy(() -> await(call(form, request, this::insertAndFail)))
                .hasMessage("sold out");

        assertThat(written()).isZero();
        assertThat(backend.held).isEmpty();
        assertThat(fence(request)).isIn(form.isLockAndWrite() ? List.of(before, granted()) : List.of(granted()));
    }

    @ParameterizedTest
    @EnumSource
    void failedAdvanceKeepsNoMinimumHold(Form form) { // C10
        LockRequest request = heldForAnHour(form);

        assertTransientWhenCut(form, locks, request);

        assertThat(backend.held).doesNotContainKey(request.name());
    }

    @ParameterizedTest
    @EnumSource
    void failedWorkKeepsTheMinimumHold(Form form) { // C10
        LockRequest request = heldForAnHour(form);

        assertThatThrownBy(() -> await(call(form, request, this::insertAndFail)))
                .hasMessage("sold out");

        assertThat(backend.held).containsKey(request.name());
    }

    @ParameterizedTest
    @EnumSource
    void failedAdvanceOfANestedCallKeepsTheOuterMinimumHold(Form form) { // C10
        LockRequest request = heldForAnHour(form);
        Mono<Void> outer = locks.withLock(
                request,
                lease -> Mono.fromRunnable(() -> assertTransientWhenCut(form, within(lease), request.reentrant()))
                        .subscribeOn(Schedulers.boundedElastic())
                        .then(Mono.error(new IllegalStateException("sold out"))));

        assertThatThrownBy(() -> await(outer)).hasMessage("sold out");

        assertThat(backend.held).containsKey(request.name());
    }

    @ParameterizedTest
    @EnumSource
    void reportsTheAdvanceBeforeTheWork(Form form) {
        LockRequest request = request(form);
        List<String> events = new CopyOnWriteArrayList<>();
        EquivalenceSubject observed = guard.with(PATIENT.observer(new FencingGuardObserver() {
            @Override
            public void advanced(String resource, FencingToken token, Duration took) {
                events.add(resource + " " + token.value());
            }
        }));

        await(call(form, observed, locks, request, tx -> Mono.fromRunnable(() -> events.add("work"))));

        assertThat(events).containsExactly(request.name() + " " + granted(), "work");
    }

    @ParameterizedTest
    @EnumSource(names = ".*KNOWN_NAME", mode = EnumSource.Mode.MATCH_ALL)
    void acquiresAboveAFenceThatRejectedAnEarlierCall(Form form) { // D4
        LockRequest request = request(form);
        await(guard.advance(request.name(), successor()));
        Mono<Void> call = call(form, guard.with(PATIENT.grants(1)), locks, request, this::insert);

        assertStale(call);
        await(call);

        assertThat(written()).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void fencesTheNameOfTheLeaseIfTheClientRenamesTheLock(Form form) {
        LockRequest request = request(form);
        LockClient renaming = decorated(alias -> request, UnaryOperator.identity());

        await(call(form, guard, renaming, LockRequest.of("alias"), this::insert));

        assertThat(fence(request)).isEqualTo(granted());
    }

    @ParameterizedTest
    @EnumSource
    void failedNestedCallKeepsItsAdvance(Form form) { // A17
        LockRequest request = request(form).reentrant();
        Mono<Void> nested = call(form, guard, within(acquire(request)), request, this::insertAndFail);

        assertThatThrownBy(() -> await(nested)).hasMessage("sold out");

        assertStale(guard.write(request.name(), earlier, this::insert));
    }

    @ParameterizedTest
    @EnumSource
    void rejectsANestedCallOfAStaleLease(Form form) { // A17
        LockRequest request = request(form).reentrant();
        Lease outer = acquire(request);
        await(guard.advance(request.name(), successor()));

        assertStale(call(form, guard, within(outer), request, this::insert));

        assertThat(written()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void callForAnotherLockCommitsAlthoughTheOuterWorkFails(Form form) {
        LockRequest inner = request(form);
        Mono<Void> outer =
                call(form, request(form), tx -> call(form, inner, this::insert).then(insertAndFail(tx)));

        assertThatThrownBy(() -> await(outer)).hasMessage("sold out");

        assertThat(written()).isOne();
        assertThat(fence(inner)).isEqualTo(granted() + 1);
    }

    /** The server terminates the outer transaction, as it does for a paused holder. The client has not noticed yet. */
    @ParameterizedTest
    @EnumSource
    void callForAnotherLockIsRejectedAfterATakeoverIfTheGuardChecksOuterLeases(Form form) {
        LockRequest outer = request(form);
        LockRequest inner = request(form);
        String terminate =
                guard.isPostgres() ? "SELECT pg_terminate_backend(pg_backend_pid())" : "KILL CONNECTION_ID()";
        List<Class<?>> innerErrors = new CopyOnWriteArrayList<>();
        Mono<Void> call = call(
                form,
                outer,
                tx -> tx.run(terminate)
                        .onErrorComplete() // the statement loses its own connection
                        .then(guard.advance(outer.name(), successor()).contextWrite(ofWork -> Context.empty()))
                        .then(call(form, inner, this::insert).doOnError(error -> innerErrors.add(error.getClass()))));

        assertThatThrownBy(() -> await(call))
                .isInstanceOf(guard.checksOuterLeases() ? StaleTokenException.class : FencingGuardException.class);

        assertThat(innerErrors).isEqualTo(guard.checksOuterLeases() ? List.of(StaleTokenException.class) : List.of());
        assertThat(written()).isEqualTo(guard.checksOuterLeases() ? 0 : 1);
    }

    @ParameterizedTest
    @EnumSource
    void lostLeaseRollsBackAndLetsTheNextHolderWrite(Form form) { // B7
        LockRequest request = request(form).renewalInterval(Duration.ofMillis(50));
        Mono<Void> call = open(form, request);

        backend.held.clear();
        assertThatThrownBy(() -> await(call)).isInstanceOf(LeaseLostException.class);
        resume.tryEmitEmpty();
        await(call(form, request, this::insert));

        assertThat(written()).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void revocationTimesOutDuringTheWorkAndSucceedsAfterIt(Form form) {
        LockRequest request = request(form);
        Mono<Void> call = open(form, request);
        FencingToken revoked = new FencingToken(granted(), Objects.requireNonNull(backend.held.get(request.name())));
        EquivalenceSubject impatient = guard.with(PATIENT.lockTimeout(Duration.ofMillis(50)));

        assertTransient(impatient.fenceOff(request.name(), granted()));
        finish(call);

        assertThat(await(guard.fenceOff(request.name(), granted()))).isTrue();
        assertStale(guard.write(request.name(), revoked, this::insert));
        assertThat(written()).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void connectionLossDuringTheAdvanceIsTransient(Form form) { // E9
        assertTransientWhenCut(form, locks, request(form));
        LockRequest nested = request(form).reentrant();
        assertTransientWhenCut(form, within(acquire(nested)), nested);

        assertThat(written()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void cleanupNeitherWaitsForOpenWorkNorDeletesItsFence(Form form) { // E12
        LockRequest request = request(form);
        LockRequest unused = request(Form.TWO_CALLS_KNOWN_NAME);
        guard.execute("UPDATE fencing_guard SET advanced_at = '2001-01-01' WHERE resource <> ''");
        Mono<Void> call = open(form, request);
        await(guard.advance("recent " + run, successor()));

        guard.execute(guard.isPostgres() ? "CALL fencing_guard3_clean('1 day')" : "CALL fencing_guard_clean_2(86400)");
        finish(call);

        assertThat(fence(unused)).isZero();
        assertThat(fence(request)).isEqualTo(granted());
        assertThat(written()).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void unrelatedNamesDoNotWaitForOpenWork(Form form) {
        Mono<Void> call = open(form, request(form));

        for (Form other : Form.values()) {
            await(call(other, request(other), this::insert));
        }

        assertThat(written()).isEqualTo(4);
        finish(call);
        assertThat(written()).isEqualTo(5);
    }

    Mono<Void> call(Form form, LockRequest request, Function<Transaction, Mono<Void>> work) {
        return call(form, guard, locks, request, work);
    }

    static Mono<Void> call(
            Form form,
            EquivalenceSubject guard,
            LockClient locks,
            LockRequest request,
            Function<Transaction, Mono<Void>> work) {
        return form.isLockAndWrite()
                ? guard.lockAndWrite(locks, request, work)
                : guard.withLock(
                        locks, request, token -> guard.write(Objects.requireNonNull(token.lock()), token, work));
    }

    /** Starts a call, and returns its future result once its work has inserted a row. */
    private Mono<Void> open(Form form, LockRequest request) {
        Sinks.Empty<Void> inserted = Sinks.empty();
        Mono<Void> result = Mono.fromFuture(
                call(
                                form,
                                request,
                                tx -> insert(tx)
                                        .doOnSuccess(done -> inserted.tryEmitEmpty())
                                        .then(resume.asMono()))
                        .toFuture(),
                true);
        await(inserted.asMono().or(result));
        return result;
    }

    private void finish(Mono<Void> call) {
        resume.tryEmitEmpty();
        await(call);
    }

    /** Returns a request for a lock that the test has not used yet. A known name gets the earlier holder's fence. */
    LockRequest request(Form form) {
        String name = "item:" + UUID.randomUUID();
        if (form.isKnownName()) {
            await(guard.advance(name, earlier));
        }
        return LockRequest.of(name).waitTime(PATIENCE).leaseTime(PATIENCE.multipliedBy(5));
    }

    private LockRequest heldForAnHour(Form form) {
        return request(form).leaseTime(Duration.ofHours(1)).holdAtLeast(Duration.ofHours(1));
    }

    Lease acquire(LockRequest request) {
        return Objects.requireNonNull(await(locks.acquire(request)));
    }

    /** Returns a client that passes a lease on, as the Vert.x client's {@code within} does. */
    LockClient within(Lease lease) {
        return decorated(UnaryOperator.identity(), lease::putInto);
    }

    private LockClient decorated(UnaryOperator<LockRequest> requests, UnaryOperator<Context> contexts) {
        return (LockClient) Proxy.newProxyInstance(
                LockClient.class.getClassLoader(), new Class<?>[] {LockClient.class}, (proxy, method, arguments) -> {
                    if (arguments != null && arguments[0] instanceof LockRequest request) {
                        arguments[0] = requests.apply(request);
                    }
                    Object result = method.invoke(locks, arguments);
                    return result instanceof Mono<?> mono ? mono.contextWrite(contexts) : result;
                });
    }

    Mono<Void> insert(Transaction tx) {
        return tx.run("INSERT INTO written VALUES ('" + run + "')");
    }

    private Mono<Void> insertAndFail(Transaction tx) {
        return insert(tx).then(Mono.error(new IllegalStateException("sold out")));
    }

    long written() {
        return guard.number("SELECT count(*) FROM written WHERE run = '" + run + "'");
    }

    private long fence(LockRequest request) {
        return guard.number(
                "SELECT coalesce(max(token), 0) FROM fencing_guard WHERE resource = '" + request.name() + "'");
    }

    private long granted() {
        return earlier.value() + 1;
    }

    private FencingToken successor() {
        return token(earlier.value() + 100);
    }

    private static FencingToken token(long value) {
        return new FencingToken(value, new Holder(1, value));
    }

    private void assertTransientWhenCut(Form form, LockClient client, LockRequest request) {
        try (TcpProxy proxy = guard.newProxy()) {
            EquivalenceSubject distant = guard.behind(proxy).with(PATIENT);
            try {
                await(call(form, distant, locks, request(form), tx -> Mono.empty())); // opens the connection
                proxy.refuse();
                proxy.cutAfterRequestBytes(1, Cut.RESET);

                assertTransient(call(form, distant, client, request, this::insert));
            } finally {
                distant.close();
            }
        }
    }

    private static void assertTransient(Mono<?> call) {
        assertThatThrownBy(() -> await(call))
                .isInstanceOfSatisfying(
                        FencingGuardException.class,
                        error -> assertThat(error.kind()).isEqualTo(FencingGuardException.Kind.TRANSIENT))
                .matches(error -> !FencingException.hasUnknownOutcome(error), "has a known outcome");
    }

    private static void assertStale(Mono<Void> call) {
        assertThatThrownBy(() -> await(call)).isInstanceOf(StaleTokenException.class);
    }

    static <T> @Nullable T await(Mono<T> call) {
        return call.block(PATIENCE);
    }

    /** Adds the tests for a guard whose work finds its lease in a context. On Vert.x, the work cannot reenter. */
    public abstract static class WithContext extends EquivalenceContract {
        @ParameterizedTest
        @EnumSource
        void nestedCallReentersAgainInsideItsWork(Form form) { // A17
            LockRequest request = request(form).reentrant();
            Lease outer = acquire(request);

            await(call(form, guard, within(outer), request, tx -> reenterAndInsert(request, tx)));

            assertThat(written()).isOne();
        }

        @ParameterizedTest
        @EnumSource
        void workReentersItsOwnLock(Form form) { // A17
            LockRequest request = request(form);

            await(call(form, request, tx -> reenterAndInsert(request, tx)));

            assertThat(written()).isOne();
        }

        private Mono<Void> reenterAndInsert(LockRequest request, Transaction tx) {
            return guard.withLock(locks, request.reentrant(), token -> insert(tx));
        }
    }
}
