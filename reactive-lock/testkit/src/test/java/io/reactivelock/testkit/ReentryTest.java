package io.reactivelock.testkit;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.shared.internal.framework.TransactionLocks;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** The rules of re-entry, in virtual time. (A15 to A17) */
class ReentryTest {
    private static final LockRequest PLAIN =
            LockRequest.of("a").leaseTime(ofSeconds(30)).waitTime(ofSeconds(5));
    private static final LockRequest AGAIN = PLAIN.reentrant();

    @AutoClose("dispose")
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private final InMemoryLockBackend store = InMemoryLockBackend.create(time);
    private final FaultyLockBackend network = FaultyLockBackend.around(store, time);
    private final LockClient locks = client();

    private LockClient client() {
        return LockClient.create(network, LockClientOptions.defaults().scheduler(time));
    }

    private <T> CompletableFuture<@Nullable T> start(Mono<T> call) {
        CompletableFuture<@Nullable T> result = call.toFuture();
        time.advanceTime();
        return result;
    }

    private CompletableFuture<@Nullable Lease> enter(Lease outer) {
        return start(locks.acquire(AGAIN).contextWrite(outer::putInto));
    }

    private static <T> T now(CompletableFuture<@Nullable T> result) {
        return Objects.requireNonNull(result.getNow(null));
    }

    private Lease outer() {
        return now(start(locks.acquire(PLAIN)));
    }

    private long requests() {
        return Stream.of(LockOperation.values()).mapToLong(network::calls).sum();
    }

    @Test
    void aReentrySharesTheTokenAndSendsNothing() {
        Lease outer = outer();
        long before = requests();

        Lease inner = now(enter(outer));
        assertThat(inner.token()).isEqualTo(outer.token());
        assertThat(List.of(outer.isReentry(), inner.isReentry())).containsExactly(false, true);
        assertThat(now(start(inner.release()))).isTrue();

        assertThat(List.of(outer.isValid(), inner.isValid())).containsExactly(true, false);
        assertThat(requests()).isEqualTo(before);
    }

    @Test
    void branchesTakeTurnsInOrderAndATrySkips() {
        Lease outer = outer();
        Lease first = now(enter(outer));
        CompletableFuture<@Nullable Lease> cancelled = enter(outer);
        CompletableFuture<@Nullable Lease> second = enter(outer);
        CompletableFuture<@Nullable Lease> third = enter(outer);
        cancelled.cancel(true);

        assertThat(start(locks.tryAcquire(AGAIN).contextWrite(outer::putInto))).isCompletedWithValue(null);
        assertThat(enter(first)).as("a re-entry of the running turn").isCompleted();
        assertThat(second).isNotDone();
        now(start(first.release()));

        assertThat(now(second).isValid()).isTrue();
        time.advanceTimeBy(ofSeconds(5));
        assertThatThrownBy(third::join)
                .hasCauseInstanceOf(LockTimeoutException.class)
                .hasMessageContainingAll("another branch", "one at a time", "waitTime");
    }

    @Test
    void aLossEndsAllTurnsAndRefusesFurtherOnes() {
        Lease outer = outer();
        Lease running = now(enter(outer));
        CompletableFuture<@Nullable LeaseLoss> innermost =
                start(now(enter(running)).lost());
        CompletableFuture<@Nullable Lease> waiting = enter(outer);

        store.endLease("a");
        time.advanceTime();

        assertThat(now(innermost).reason()).isEqualTo(LeaseLoss.Reason.TAKEN);
        assertThat(now(start(running.release()))).isFalse();
        assertThatThrownBy(waiting::join).hasCauseInstanceOf(LeaseLostException.class);
        assertThatThrownBy(enter(outer)::join).hasCauseInstanceOf(LeaseLostException.class);
        assertThat(store.heldBy("a")).isEmpty();
    }

    @Test
    void aReleaseEndsTheRunningTurnAndSendsTheWaitersToTheStore() {
        Lease outer = outer();
        Lease running = now(enter(outer));
        CompletableFuture<@Nullable Lease> waiting = enter(outer);

        now(start(outer.release()));

        assertThat(now(start(running.lost())).cause()).hasMessageContaining("the outer lease was released");
        assertThatThrownBy(start(running.failIfLost())::join)
                .hasMessageContaining("the outer lease was released")
                .hasMessageNotContaining("renewed");
        assertThat(now(waiting).token().value()).isGreaterThan(outer.token().value());
        assertThatThrownBy(enter(running)::join).hasCauseInstanceOf(LeaseLostException.class);
    }

    @Test
    void aCallThatOutlivesItsTurnWaitsForTheNextOne() {
        Lease outer = outer();
        Lease first = now(enter(outer));
        CompletableFuture<@Nullable Lease> second = enter(outer);
        now(start(first.release()));

        CompletableFuture<@Nullable Lease> detached = enter(first);
        assertThat(detached).isNotDone();
        now(start(now(second).release()));

        assertThat(now(detached).token()).isEqualTo(outer.token());
    }

    @Test
    void anotherClientAndAPlainRequestDoNotEnter() {
        Lease inner = now(enter(outer()));

        assertThat(start(client().tryAcquire(AGAIN).contextWrite(inner::putInto)))
                .isCompletedWithValue(null);
        assertThatThrownBy(start(locks.acquire(PLAIN).contextWrite(inner::putInto))::join)
                .hasMessageContaining("would wait for itself", "reentrant()");
        assertThatThrownBy(start(
                        locks.acquire(AGAIN.tokenAbove(inner.token().value())).contextWrite(inner::putInto))::join)
                .hasMessageContaining("cannot be re-entered with a token above");
        assertThat(AGAIN.nonReentrant()).isEqualTo(PLAIN).isNotEqualTo(AGAIN);
    }

    @Test
    void aTimeoutSaysThatTheSameClientHoldsTheLock() {
        Lease outer = outer();
        CompletableFuture<@Nullable Lease> withoutContext = start(locks.acquire(AGAIN));

        time.advanceTimeBy(ofSeconds(5));

        assertThatThrownBy(withoutContext::join).hasMessageContaining("this same client");
        assertThat(outer.isValid()).isTrue();
    }

    @Test
    void aReentryChangesTheTermsOfItsGrant() {
        Lease outer = outer();

        Lease inner = now(enter(outer));

        assertThat(now(start(inner.renewFor(ofSeconds(90))))).isTrue();
        assertThat(outer.remaining()).isGreaterThan(ofSeconds(30));
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "1, 3", "3, 3", "3, 5", "5, 3"})
    @DisplayName("A15: a nested call shares its caller's permits, also after the limit has changed")
    void aNestedCallSharesThePermitsOfItsCaller(int outerLimit, int innerLimit) {
        Lease outer = now(start(locks.acquire(PLAIN.permits(outerLimit))));

        Lease inner = now(start(locks.acquire(AGAIN.permits(innerLimit)).contextWrite(outer::putInto)));

        assertThat(inner.isReentry()).isTrue();
        assertThat(inner.token()).isEqualTo(outer.token());
    }

    @ParameterizedTest
    @CsvSource({"1000000, 1000000, write lock", "600000, 1000000, 600000 of 1000000", "1, 4, 1 of 4"})
    @DisplayName("A15: a nested call that needs other permits fails at once")
    void aNestedCallCannotHaveOtherPermits(int count, int total, String wanted) {
        Lease outer = now(start(locks.acquire(PLAIN.permits(3))));

        assertThat(start(locks.acquire(AGAIN.permits(count, total)).contextWrite(outer::putInto)))
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(IllegalStateException.class)
                .withMessageContaining("nested call (" + wanted + ") must be part of its caller's (1 of 3)");
        assertThat(outer.isValid()).isTrue();
    }

    @Test
    @DisplayName("A23: a transaction's permit serves a later call after the limit was lowered")
    void aTransactionSharesItsPermitWithALowerLimit() {
        Lease kept = now(start(locks.acquire(PLAIN.permits(5))));
        TransactionLocks transaction = new TransactionLocks();
        assertThat(transaction.keep(PLAIN.permits(5), kept).getAsBoolean()).isFalse();

        assertThat(transaction.find(PLAIN.permits(3))).isSameAs(kept);
        assertThatThrownBy(() -> transaction.find(PLAIN.permits(1))).hasMessageContaining("held with other permits");
    }

    private CompletableFuture<@Nullable Long> consume(
            Flux<Integer> lines, Function<Flux<Integer>, Flux<Integer>> consumer) {
        return start(locks.withLock(
                AGAIN,
                outer -> consumer.apply(locks.withLockMany(AGAIN, stream -> lines))
                        .count()));
    }

    @Test
    void theConsumerOfAStreamReenters() { // A22
        Function<Integer, Mono<Integer>> book = line -> locks.withLock(AGAIN, lease -> Mono.just(line));
        Function<Integer, Mono<Integer>> tryToBook = line -> locks.tryWithLock(AGAIN, lease -> Mono.just(line));
        List<Function<Flux<Integer>, Flux<Integer>>> consumers = List.of(
                lines -> lines.flatMap(book),
                lines -> lines.concatMap(book),
                lines -> lines.concatMap(tryToBook),
                lines -> lines.flatMap(tryToBook));

        assertThat(consumers)
                .allSatisfy(consumer ->
                        assertThat(consume(Flux.range(0, 600), consumer)).isCompletedWithValue(600L));
    }

    @Test
    void theConsumerOfAnEndlessStreamFailsAtOnce() { // A22
        CompletableFuture<@Nullable Long> booked = consume(
                Flux.range(0, Integer.MAX_VALUE),
                lines -> lines.concatMap(line -> locks.tryWithLock(AGAIN, lease -> Mono.just(line))));

        assertThatThrownBy(() -> booked.getNow(null))
                .hasCauseInstanceOf(IllegalStateException.class)
                .hasMessageContaining("collect the stream");
    }

    @Test
    void aParallelBranchLetsNoStreamWorkWithoutDemand() { // A22
        Lease outer = outer();
        AtomicInteger taken = new AtomicInteger();
        Flux<Integer> jobs = Flux.range(0, 600).doOnNext(job -> taken.incrementAndGet());
        CompletableFuture<@Nullable Long> done = start(locks.withLockMany(AGAIN, stream -> jobs)
                .concatMap(job -> Mono.delay(ofSeconds(1), time), 0)
                .take(3)
                .count()
                .contextWrite(outer::putInto));
        CompletableFuture<@Nullable Lease> branch = enter(outer);
        assertThat(branch).isNotDone();

        time.advanceTimeBy(ofSeconds(3));

        assertThat(now(done)).isEqualTo(3);
        assertThat(taken).hasValue(3);
        assertThat(now(branch).isReentry()).isTrue();
    }

    @Test
    void behindAStreamThatStaysOpenAParallelTrySkipsAndItsConsumerFails() { // A22
        Lease outer = outer();
        CompletableFuture<@Nullable Long> consumer =
                start(locks.withLockMany(AGAIN, stream -> Flux.just(1).concatWith(Flux.never()))
                        .flatMap(line -> locks.tryAcquire(AGAIN.waitTime(ofSeconds(10))))
                        .count()
                        .contextWrite(outer::putInto));
        CompletableFuture<@Nullable Lease> branch =
                start(locks.tryAcquire(AGAIN).contextWrite(outer::putInto));

        time.advanceTimeBy(ofSeconds(10));

        assertThat(branch).isCompletedWithValue(null);
        assertThatThrownBy(() -> consumer.getNow(null)).hasMessageContaining("collect the stream");
    }

    @Test
    void aConsumerThatTriesAfterItsEmissionFailsInsteadOfSkipping() { // A22
        Mono<Integer> tryToBook = locks.tryWithLock(AGAIN, lease -> Mono.just(1));
        CompletableFuture<@Nullable Long> booked = consume(
                Flux.range(0, 600),
                lines -> lines.concatMap(line -> Mono.delay(ofSeconds(1), time).then(tryToBook)));

        time.advanceTimeBy(AGAIN.waitTime().plusSeconds(2));

        assertThatThrownBy(() -> booked.getNow(null))
                .hasCauseInstanceOf(LockTimeoutException.class)
                .hasMessageContaining("collect the stream");
    }

    @Test
    void anEndedStreamDoesNotKeepTheOuterLeaseReachable() { // C9
        WeakReference<Lease> forgotten = afterAStream();

        assertTimeoutPreemptively(ofMinutes(2), () -> {
            while (forgotten.get() != null && !Thread.currentThread().isInterrupted()) {
                System.gc();
            }
        });
    }

    private WeakReference<Lease> afterAStream() {
        Lease outer = outer();
        Flux<Integer> lines = locks.withLockMany(AGAIN, stream -> Flux.just(1));
        assertThat(now(start(lines.count().contextWrite(outer::putInto)))).isOne();
        return new WeakReference<>(outer);
    }

    @Test
    void aStreamWithoutSuchAConsumerKeepsItsDemandAndItsTurn() { // A22
        AtomicInteger emitted = new AtomicInteger();

        CompletableFuture<@Nullable Long> stalled = consume(
                Flux.range(0, 600).doOnNext(line -> emitted.incrementAndGet()),
                lines -> lines.concatMap(line -> Mono.never(), 0));

        assertThat(emitted).hasValue(1);
        assertThat(stalled).isNotDone();
    }

    @Test
    void aLongQueueOfSynchronousBranchesNeedsNoDeepStack() {
        Lease outer = outer();
        Lease first = now(enter(outer));
        CompletableFuture<@Nullable Long> done = start(Flux.range(0, 5_000)
                .flatMap(each -> locks.withLock(AGAIN, lease -> Mono.just(each)), Integer.MAX_VALUE)
                .count()
                .contextWrite(outer::putInto));

        now(start(first.release()));

        assertThat(now(done)).isEqualTo(5_000);
    }
}
