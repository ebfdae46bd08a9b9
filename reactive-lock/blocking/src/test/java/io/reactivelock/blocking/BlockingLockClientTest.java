package io.reactivelock.blocking;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

class BlockingLockClientTest {
    private static final LockRequest ORDER =
            LockRequest.of("order").leaseTime(Duration.ofHours(1)).waitTime(PATIENCE);

    private final InMemoryLockBackend store = InMemoryLockBackend.create();
    private final LockClient locks = LockClient.create(store);
    private final BlockingLockClient blocking = BlockingLockClient.create(locks);

    @AfterEach
    void leavesTheThreadClean() {
        assertThat(Thread.interrupted()).isFalse();
        assertThat(HeldLock.current()).isEmpty();
        locks.close().block(PATIENCE);
    }

    private static void loseAndAwaitInterrupt(Lease lease) {
        lease.holdAtMostFor(Duration.ZERO);
        while (!Thread.currentThread().isInterrupted()) {
            LockSupport.park();
        }
    }

    @Test
    void runsTheWorkOnTheCallersThreadAndReleases() { // W1
        Thread worker = blocking.withLock(ORDER, lease -> {
            assertThat(store.heldBy("order")).isPresent();
            assertThat(HeldLock.current("order")).containsSame(lease);
            return Thread.currentThread();
        });

        assertThat(worker).isSameAs(Thread.currentThread());
        assertThat(store.heldBy("order")).isEmpty();
    }

    @Test
    void passesOnACheckedExceptionAndReleases() { // W1
        IOException failure = new IOException("disk");

        assertThatThrownBy(() -> blocking.runWithLock(ORDER, lease -> {
                    throw failure;
                }))
                .isSameAs(failure);
        assertThat(store.heldBy("order")).isEmpty();
    }

    @Test
    void aSingleTryRunsAboveTheFenceAndThenKeepsTheLock() { // D4, C10
        long fence = 1L << 60;
        BlockingLockClient guarded = guardedBy(token -> token.value() > fence
                ? Mono.empty()
                : Mono.error(new StaleTokenException(ORDER.name(), token.value(), fence, null)));
        LockRequest job = ORDER.holdAtLeast(Duration.ofHours(1));

        assertThat(guarded.tryWithLock(job, lease -> "ran")).contains("ran");
        assertThat(guarded.tryWithLock(job, lease -> "ran")).isEmpty();
    }

    @Test
    void reportsAnUnconfirmedAdvanceAsTransient() { // E9
        BlockingLockClient guarded = guardedBy(
                token -> Mono.error(new FencingGuardException(FencingGuardException.Kind.UNKNOWN, "no reply", null)));

        assertThatThrownBy(() -> guarded.tryAcquire(ORDER)).isInstanceOfSatisfying(FencingGuardException.class, e -> {
            assertThat(e.isTransient()).isTrue();
            assertThat(e.isOutcomeUnknown()).isFalse();
        });
    }

    private BlockingLockClient guardedBy(Function<FencingToken, Mono<Void>> advance) {
        return blocking.guard(new FencingGuard() {
            @Override
            public Mono<Void> advance(String resource, FencingToken token) {
                return advance.apply(token);
            }

            @Override
            public FencingGuardOptions options() {
                return FencingGuardOptions.defaults();
            }
        });
    }

    @Test
    void reportsAHeldLock() { // W1
        store.steal("order");

        assertThat(blocking.tryWithLock(ORDER, lease -> "ran")).isEmpty();
        assertThat(blocking.tryAcquire(ORDER, Duration.ofMillis(5))).isEmpty();
        assertThatThrownBy(() -> blocking.acquire(ORDER.waitTime(Duration.ofSeconds(1))))
                .isInstanceOf(LockTimeoutException.class);
    }

    @Test
    void rejectsAWaitForTheThreadsOwnLock() { // W1
        try (HeldLock held = blocking.acquire(ORDER)) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> blocking.acquire(ORDER).close())
                    .withMessageContaining("wait for itself");
            assertThat(blocking.tryAcquire(ORDER)).isEmpty();
            assertThat(held.lease().isValid()).isTrue();
        }
        assertThat(store.heldBy("order")).isEmpty();
    }

    @Test
    void rejectsAnEventLoopBeforeAnyEffect() { // G1
        assertThatIllegalStateException()
                .isThrownBy(() -> Mono.fromCallable(() -> blocking.withLock(ORDER, lease -> "ran"))
                        .subscribeOn(Schedulers.parallel())
                        .block(PATIENCE))
                .withMessageContaining("must not run on the event loop");
        assertThat(store.lastToken("order")).isZero();
    }

    @Test
    void anInterruptEndsTheWaitAndStaysSet() { // W1
        Thread.currentThread().interrupt();

        assertThatThrownBy(() -> blocking.acquire(ORDER).close()).isInstanceOf(CancellationException.class);
        assertThat(blocking.uninterruptibleWaits().<String, RuntimeException>withLock(ORDER, lease -> "ran"))
                .isEqualTo("ran");
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void aLossInterruptsTheWork() { // W2
        assertThatThrownBy(() -> blocking.runWithLock(ORDER, lease -> {
                    store.endLease("order");
                    new CountDownLatch(1).await();
                }))
                .isInstanceOfSatisfying(
                        LeaseLostException.class,
                        lost -> assertThat(lost.getSuppressed()).hasOnlyElementsOfType(InterruptedException.class));
    }

    @Test
    void workThatIgnoresALossFailsAndLeavesNoInterrupt() { // W2
        assertThatThrownBy(() -> blocking.runWithLock(ORDER, BlockingLockClientTest::loseAndAwaitInterrupt))
                .isInstanceOf(LeaseLostException.class);

        HeldLock held = blocking.acquire(ORDER);
        loseAndAwaitInterrupt(held.lease());
        assertThatThrownBy(held::close).isInstanceOf(LeaseLostException.class);
        held.close();
    }

    @Test
    void theEndOfAnInnerLockKeepsTheInterruptOfTheOuterOne() { // W2
        assertThatThrownBy(() -> blocking.runWithLock(ORDER, outer -> {
                    blocking.runWithLock(ORDER.name("inner"), inner -> loseAndAwaitInterrupt(outer));
                    assertThat(Thread.currentThread().isInterrupted()).isTrue();
                    assertThat(HeldLock.unfenced(() -> Thread.currentThread().isInterrupted()))
                            .isFalse();
                    assertThat(Thread.currentThread().isInterrupted()).isTrue();
                }))
                .isInstanceOf(LeaseLostException.class);
    }

    @Test
    void aForeignLeaseStaysHeld() { // W1
        Lease lease = locks.acquire(ORDER).blockOptional(PATIENCE).orElseThrow();

        Optional<Lease> inside = blocking.withLease(lease, same -> HeldLock.current());

        assertThat(inside).containsSame(lease);
        assertThat(lease.release().block(PATIENCE)).isTrue();
    }

    @Test
    void fencesNeitherPermitsNorExemptWork() { // W3
        Object fence = new Object();
        BlockingLockClient.Work<Integer, RuntimeException> count =
                lease -> ThreadLeases.fencedBy(fence).size();

        assertThat(blocking.withLock(ORDER, count)).isOne();
        assertThat(blocking.withLock(LockRequest.of("gpu").permits(1, 2), count))
                .isZero();
        assertThat(blocking.unfenced().withLock(ORDER, count)).isZero();
        blocking.runWithLock(
                ORDER,
                lease -> assertThat(HeldLock.<Integer, RuntimeException>unfenced(() -> count.run(lease)))
                        .isZero());
    }

    @Test
    void aForeignPermitIsNotFencedButNeedsThePrimary() { // E24
        Object fence = new Object();
        Lease permit =
                locks.acquire(ORDER.permits(1, 2)).blockOptional(PATIENCE).orElseThrow();
        BlockingLockClient.Work<Boolean, RuntimeException> needsPrimary = lease -> ThreadLeases.needsPrimary(fence);

        int fenced =
                blocking.withLease(permit, lease -> ThreadLeases.fencedBy(fence).size());

        assertThat(fenced).isZero();
        assertThat(blocking.withLease(permit, needsPrimary)).isTrue();
        assertThat(blocking.unfenced().withLease(permit, needsPrimary)).isFalse();
        assertThat(permit.release().block(PATIENCE)).isTrue();
    }

    @Test
    void aPropagatedTaskHasTheLeaseOnlyWhileItRuns() throws Exception { // W3
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try (HeldLock held = blocking.acquire(ORDER)) {
            assertThat(CompletableFuture.supplyAsync(HeldLock::current, HeldLock.propagating(thread))
                            .get())
                    .containsSame(held.lease());
            assertThat(CompletableFuture.supplyAsync(HeldLock::current, thread).get())
                    .isEmpty();
        } finally {
            thread.shutdown();
        }
    }

    @Test
    void everyWaiterAcquiresWhenWaitersOutnumberCarrierThreads() throws Exception { // G1
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        int waiters = 1_000;
        CountDownLatch started = new CountDownLatch(waiters);
        List<Future<Long>> tokens = new ArrayList<>();
        try (HeldLock first = blocking.acquire(ORDER)) {
            for (int i = 0; i < waiters; i++) {
                tokens.add(threads.submit(() -> {
                    started.countDown();
                    return blocking.withLock(ORDER, lease -> lease.token().value());
                }));
            }
            // a pinned waiter would keep its carrier, so the last threads could not start
            assertThat(started.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
            assertThat(first.lease().isValid()).isTrue();
        }
        for (Future<Long> token : tokens) {
            assertThat(token.get()).isPositive();
        }
        threads.shutdown();
    }
}
