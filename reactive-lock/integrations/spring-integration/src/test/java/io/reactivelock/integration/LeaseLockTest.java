package io.reactivelock.integration;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.integration.Worker.canTake;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.concurrent.TimeUnit.DAYS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("A lock of LeaseLockRegistry")
@SuppressWarnings("LockNotBeforeTry") // the tests call lock and unlock as separate steps
class LeaseLockTest {
    private static final String NAME = "app:key";

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend store = InMemoryLockBackend.create(time);
    private final FaultyLockBackend network = FaultyLockBackend.around(store, time);
    private final LockClient locks = LockClient.create(
            network, LockClientOptions.defaults().scheduler(time).withoutSuspendDetection());
    private final LeaseLockRegistry registry = LeaseLockRegistry.create(locks, "app");
    private final DistributedLock lock = registry.obtain("key");

    @AfterEach
    void forgetsEveryKey() {
        assertThat(registry.keysInUse()).isZero();
        locks.close().subscribe();
        time.advanceTimeBy(ofMinutes(1));
    }

    @Test
    @DisplayName("is re-entrant across obtain and expiry, and belongs to its thread")
    void isReentrantAndOwnedByItsThread() throws Exception {
        lock.lock();
        Lease lease = registry.lease("key");
        registry.expireUnusedOlderThan(0);
        assertThat(registry.obtain("key")).isSameAs(lock);
        assertThat(registry.obtain("key").tryLock(0, MILLISECONDS)).isTrue();
        assertThat(registry.lease("key")).isSameAs(lease);

        assertThat(canTake(lock)).isFalse();
        for (Runnable call :
                List.<Runnable>of(lock::unlock, () -> registry.renewLock("key"), () -> registry.lease("key"))) {
            Worker.start(() -> assertThatThrownBy(call::run).isInstanceOf(IllegalMonitorStateException.class))
                    .result();
        }
        lock.unlock();
        assertThat(store.heldBy(NAME)).isPresent();
        registry.obtain("key").unlock();
        assertThat(store.heldBy(NAME)).isEmpty();
        assertThat(canTake(lock)).isTrue();
        assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
    }

    @Test
    @DisplayName("costs no memory unless it is held or awaited")
    @Tag("long")
    void costsNoMemoryUnlessHeldOrAwaited() throws Exception {
        for (int key = 0; key < 1_000_000; key++) {
            registry.obtain(key);
        }
        for (int key = 0; key < 100; key++) {
            registry.executeLocked(key, () -> assertThat(registry.keysInUse()).isOne());
        }
        assertThat(registry.keysInUse()).isZero();
    }

    @Test
    @DisplayName("rejects re-entry after a loss, keeps local threads out, and reports the loss at the last unlock")
    void reportsALossAtTheLastUnlock() throws Exception {
        lock.lock();
        lock.lock();
        store.endLease(NAME);
        time.advanceTimeBy(ofSeconds(11));

        assertThatThrownBy(lock::tryLock).isInstanceOf(CannotAcquireLockException.class);
        assertThatThrownBy(lock::lock).isInstanceOf(CannotAcquireLockException.class);
        assertThatThrownBy(() -> registry.renewLock("key")).isInstanceOf(IllegalStateException.class);
        assertThat(canTake(lock)).isFalse();
        lock.unlock();
        assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
        assertThat(canTake(lock)).isTrue();
    }

    @Test
    @DisplayName("reports a loss that only the release reveals")
    void reportsALossThatOnlyTheReleaseReveals() {
        lock.lock();
        store.steal(NAME);
        assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    }

    @Test
    @DisplayName("takes its time to live as the lease time, and renews it")
    void renewsItsTimeToLive() {
        lock.lock(ofSeconds(3));
        assertThat(store.remaining(NAME)).isEqualTo(ofSeconds(3));
        registry.renewLock("key", ofSeconds(1));
        time.advanceTimeBy(ofSeconds(60));
        assertThat(store.heldBy(NAME)).isPresent();
        lock.unlock();
    }

    @Test
    @DisplayName("without renewal ends after its time to live, which renewLock and re-entry start again")
    void endsAfterItsTimeToLiveWithoutRenewal() throws Exception {
        LeaseLockRegistry manual =
                LeaseLockRegistry.create(locks, LockRequest.of("app").withoutRenewal());
        DistributedLock expiring = manual.obtain("key");
        assertThat(expiring.tryLock(Duration.ZERO, ofSeconds(3))).isTrue();
        time.advanceTimeBy(ofSeconds(2));
        manual.renewLock("key", ofSeconds(100));
        time.advanceTimeBy(ofSeconds(99));
        manual.renewLock("key");
        time.advanceTimeBy(ofSeconds(29));
        expiring.lock(ofSeconds(5));
        expiring.unlock();
        time.advanceTimeBy(ofSeconds(4));
        assertThat(store.heldBy(NAME)).isPresent();

        time.advanceTimeBy(ofSeconds(1));
        assertThat(store.heldBy(NAME)).isEmpty();
        assertThat(manual.lease("key").lost().block(PATIENCE)).isNotNull();
        assertThatThrownBy(() -> manual.renewLock("key")).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(expiring::unlock).isInstanceOf(ConcurrentModificationException.class);

        manual.setRenewalTaskScheduler(new ThreadPoolTaskScheduler());
        expiring.lock();
        time.advanceTimeBy(ofSeconds(100));
        assertThat(store.heldBy(NAME)).isPresent();
        expiring.unlock();
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"renewLock", "re-entry"})
    @DisplayName("C12 gives the store a new time to live, so that the lock outlasts an outage, by")
    void newTimeReachesTheStore(String call) {
        LeaseLockRegistry manual =
                LeaseLockRegistry.create(locks, LockRequest.of("app").withoutRenewal());
        DistributedLock expiring = manual.obtain("key");
        expiring.lock(ofSeconds(4));
        if (call.equals("renewLock")) {
            manual.renewLock("key", ofMinutes(10));
        } else {
            expiring.lock(ofMinutes(10));
            expiring.unlock();
        }
        network.always(LockOperation.RENEW, LockFault.refuse(Kind.TRANSIENT));
        time.advanceTimeBy(ofSeconds(500));

        assertThat(store.remaining(NAME)).isEqualTo(ofSeconds(100));
        expiring.unlock();
        assertThat(store.heldBy(NAME)).isEmpty();
    }

    @Test
    @DisplayName("asks the store at each re-entry, so that a leader's heartbeat finds a lost key")
    void reentryFindsALoss() {
        lock.lock();
        store.steal(NAME);
        assertThatThrownBy(lock::tryLock).isInstanceOf(CannotAcquireLockException.class);
        assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    }

    @Test
    @DisplayName("is entered again during an outage, but reports a longer time to live that the store lacks")
    void allowsReentryDuringAnOutage() throws Exception {
        network.always(LockOperation.RENEW, LockFault.refuse(Kind.TRANSIENT));
        Worker<?> holder = Worker.start(() -> {
            lock.lock(ofMinutes(100));
            assertThat(lock.tryLock(Duration.ZERO, ofMinutes(100))).isTrue();
            lock.unlock();
            assertThatThrownBy(() -> lock.lock(ofMinutes(150))).isInstanceOf(CannotAcquireLockException.class);
            assertThatThrownBy(() -> registry.renewLock("key", ofMinutes(150)))
                    .isInstanceOf(DataAccessResourceFailureException.class);
            lock.unlock();
            return true;
        });
        waitUntil(() -> {
            if (holder.thread().getState() == Thread.State.WAITING) {
                time.advanceTimeBy(ofSeconds(1));
            }
            return holder.task().isDone();
        });
        holder.result();
    }

    @Test
    @DisplayName("C13 keeps its lease after the client has closed, until the unlock")
    void keepsItsLeaseAfterTheClientHasClosed() {
        lock.lock();
        locks.close().subscribe();
        time.advanceTimeBy(ofSeconds(100));
        assertThat(store.heldBy(NAME)).isPresent();
        lock.unlock();
        assertThat(store.heldBy(NAME)).isEmpty();
    }

    @Test
    @DisplayName("ends a time to live after its thread has died, also for the threads of this registry")
    void expiresAfterItsThreadHasDied() throws Exception {
        Worker<Boolean> forgetful = Worker.start(() -> lock.tryLock() && lock.tryLock(0, SECONDS));
        assertThat(forgetful.result()).isTrue();
        forgetful.thread().join();
        time.advanceTimeBy(ofSeconds(30));
        assertThat(canTake(lock)).isFalse();

        time.advanceTimeBy(ofSeconds(1));
        assertThat(canTake(lock)).isTrue();
    }

    @Test
    @DisplayName("B15 ends at maxHold, regardless of its time to live")
    void endsAtMaxHold() {
        LeaseLockRegistry limited = LeaseLockRegistry.create(
                locks, LockRequest.of("app").withoutRenewal().maxHold(ofSeconds(50)));
        limited.obtain("key").lock();
        time.advanceTimeBy(ofSeconds(20));
        limited.renewLock("key", ofMinutes(10));
        time.advanceTimeBy(ofSeconds(30));
        assertThat(store.heldBy(NAME)).isEmpty();
        assertThatThrownBy(limited.obtain("key")::unlock).isInstanceOf(ConcurrentModificationException.class);
    }

    @Test
    @DisplayName("waits in the store's queue beyond the wait time, and lock() keeps an interrupt for later")
    void waitsWithoutDeadline() throws Exception {
        Lease other =
                locks.acquire(LockRequest.of(NAME).leaseTime(ofSeconds(40))).block(PATIENCE);
        Worker<Boolean> waiter = Worker.start(() -> {
            Thread.currentThread().interrupt();
            lock.lock();
            lock.unlock();
            return Thread.interrupted();
        });
        awaitQueued(waiter);
        long attempts = network.calls(LockOperation.TRY_ACQUIRE);
        waiter.thread().interrupt();
        time.advanceTimeBy(ofMinutes(5));
        assertThat(waiter.task()).isNotDone();
        assertThat(network.calls(LockOperation.TRY_ACQUIRE)).isEqualTo(attempts);

        other.release().block(PATIENCE);
        time.advanceTime();
        assertThat(waiter.result()).isTrue();
    }

    @Test
    @DisplayName("A3 leaves no lease when an interrupt comes before the grant's reply")
    void anInterruptBeforeTheReplyLeavesNoLease() throws Exception {
        network.next(LockOperation.TRY_ACQUIRE, LockFault.delayReply(ofSeconds(1)));
        Worker<?> waiter = Worker.start(
                () -> assertThatThrownBy(lock::lockInterruptibly).isInstanceOf(InterruptedException.class));
        waitUntil(() -> store.heldBy(NAME).isPresent());
        waiter.thread().interrupt();
        waiter.result();

        time.advanceTimeBy(ofSeconds(2));
        assertThat(store.heldBy(NAME)).isEmpty();
    }

    @Test
    @DisplayName("gets a free lock from a store that is slower than the caller's time")
    void getsAFreeLockFromASlowStore() throws Exception {
        network.next(LockOperation.TRY_ACQUIRE, LockFault.delayReply(ofSeconds(1)));
        Worker<Boolean> waiter = Worker.start(() -> {
            boolean taken = lock.tryLock(1, NANOSECONDS);
            lock.unlock();
            return taken;
        });
        waitUntil(() -> store.heldBy(NAME).isPresent() && waiter.thread().getState() == Thread.State.WAITING);
        time.advanceTimeBy(ofSeconds(1));
        assertThat(waiter.result()).isTrue();
    }

    @Test
    @DisplayName("accepts any time to wait")
    void acceptsAnyWaitTime() throws Exception {
        assertThat(lock.tryLock(Long.MAX_VALUE, DAYS)).isTrue();
        assertThat(lock.tryLock(ofSeconds(Long.MAX_VALUE), ofSeconds(1))).isTrue();
        lock.unlock();
        lock.unlock();
        store.steal(NAME);
        assertThat(lock.tryLock(Long.MIN_VALUE, DAYS)).isFalse();
        assertThat(lock.tryLock(20, MILLISECONDS)).isFalse();
        assertThat(store.waiters(NAME)).isEmpty();
    }

    @Test
    @DisplayName("A4 throws if the store fails, also at the end of a wait, and then frees the thread's state")
    void throwsIfTheStoreFails() throws Exception {
        network.next(LockOperation.TRY_ACQUIRE, LockFault.refuse(Kind.PERMANENT));
        assertThatThrownBy(lock::tryLock)
                .isInstanceOf(CannotAcquireLockException.class)
                .hasCauseInstanceOf(LockBackendException.class);

        lock.lock();
        network.always(LockOperation.RELEASE, LockFault.refuse(Kind.PERMANENT));
        assertThatThrownBy(lock::unlock).isInstanceOf(DataAccessResourceFailureException.class);

        // The first try finds the lock held, and the store fails afterwards.
        network.next(LockOperation.TRY_ACQUIRE, LockFault.duplicate());
        network.always(LockOperation.TRY_ACQUIRE, LockFault.refuse(Kind.PERMANENT));
        store.steal(NAME);
        assertThatThrownBy(() -> lock.tryLock(1, SECONDS)).isInstanceOf(CannotAcquireLockException.class);
    }

    @Test
    @DisplayName("outlasts an outage of the store within the caller's time, and reports one that is longer")
    void outlastsAnOutage() throws Exception {
        network.always(LockOperation.TRY_ACQUIRE, LockFault.refuse(Kind.TRANSIENT));
        network.always(LockOperation.ENQUEUE, LockFault.refuse(Kind.TRANSIENT));
        assertThatThrownBy(lock::tryLock).isInstanceOf(CannotAcquireLockException.class);
        assertThatThrownBy(() -> lock.tryLock(20, MILLISECONDS)).isInstanceOf(CannotAcquireLockException.class);

        long attempts = network.calls(LockOperation.ENQUEUE);
        Worker<Boolean> waiter = Worker.start(() -> registry.executeLocked("key", () -> true));
        waitUntil(() -> waiter.task().isDone() || network.calls(LockOperation.ENQUEUE) > attempts);
        network.heal();
        waitUntil(() -> {
            time.advanceTimeBy(Duration.ofMillis(100));
            return waiter.task().isDone();
        });

        assertThat(waiter.result()).isTrue();
    }

    @Test
    @DisplayName("repeats an advance within the caller's time")
    void outlastsAnOutageOfTheGuard() {
        AtomicInteger advances = new AtomicInteger();
        FencingGuard guard = new FencingGuard() {
            @Override
            public Mono<Void> advance(String resource, FencingToken token) {
                return Mono.defer(() -> advances.incrementAndGet() > 2
                        ? Mono.empty()
                        : Mono.error(new FencingGuardException(FencingGuardException.Kind.TRANSIENT, "away", null)));
            }

            @Override
            public FencingGuardOptions options() {
                return FencingGuardOptions.defaults();
            }
        };
        Lock fenced = registry.guard(guard).obtain("key");
        assertThatThrownBy(fenced::tryLock).isInstanceOf(CannotAcquireLockException.class);

        fenced.lock();
        fenced.unlock();

        assertThat(advances).hasValue(3);
    }

    @Test
    @DisplayName("keeps no lease if the guard fails, or rejects every token")
    void keepsNoLeaseAfterAFailedAdvance() {
        for (RuntimeException failure : List.of(
                new FencingGuardException(FencingGuardException.Kind.PERMANENT, "no schema", null),
                new StaleTokenException(NAME, 1, 2, null))) {
            FencingGuard guard = new FencingGuard() {
                @Override
                public Mono<Void> advance(String resource, FencingToken token) {
                    return Mono.error(failure);
                }

                @Override
                public FencingGuardOptions options() {
                    return FencingGuardOptions.defaults();
                }
            };
            assertThatThrownBy(registry.guard(guard).obtain("key")::lock)
                    .isInstanceOf(CannotAcquireLockException.class)
                    .hasCause(failure);
            assertThat(store.heldBy(NAME)).isEmpty();
        }
    }

    @Test
    @DisplayName("has a name for every key, and two keys share it only if their text is equal")
    void derivesADistinctNameForEachKey() throws Exception {
        UUID id = UUID.randomUUID();
        assertThat(nameOf(id)).isEqualTo("app:" + id);
        assertThat(nameOf(42L)).isEqualTo("app:42");
        assertThat(nameOf(DAYS)).isEqualTo("app:DAYS");
        assertThat(nameOf("")).isEqualTo("app:");
        assertThat(nameOf("x".repeat(508))).endsWith("xxx");
        // printf '\0\n' | sha256sum
        assertThat(nameOf("\n")).isEqualTo("app:#67ebbd370daa02ba9aadd05d8e091e862d0d8bcadafdf2a22360240a42fe922e");
        assertThat(List.of(
                        nameOf("\n"),
                        nameOf(nameOf("\n").substring("app:".length())),
                        nameOf("x".repeat(509)),
                        nameOf("x".repeat(1_000_000)),
                        nameOf("ä".repeat(255)),
                        nameOf("\ud800"),
                        nameOf("\ud801")))
                .doesNotHaveDuplicates()
                .allMatch(name -> name.matches("app:#[0-9a-f]{64}"));
    }

    @Test
    @DisplayName("rejects bad arguments at call time")
    void rejectsBadArguments() throws Exception {
        assertThatThrownBy(() -> registry.obtain(new Object())).hasMessageContaining("must be a string, UUID");
        assertThatThrownBy(() -> lock.lock(Duration.ZERO)).hasMessageContaining("lease time");
        assertThatThrownBy(() -> LeaseLockRegistry.create(locks, "p".repeat(447)))
                .hasMessageContaining("at most 446 bytes");
        assertThatThrownBy(() ->
                        LeaseLockRegistry.create(locks, LockRequest.of("app").permits(1, 2)))
                .hasMessageContaining("exclusive");
        assertThat(canTake(LeaseLockRegistry.create(locks, LockRequest.of("all").permits(2, 2))
                        .obtain("key")))
                .isTrue();
        Lock longest = LeaseLockRegistry.create(locks, "p".repeat(446)).obtain("\n");
        assertThat(canTake(longest)).isTrue();
    }

    private String nameOf(Object key) throws InterruptedException {
        return registry.executeLocked(key, () -> {
            return registry.lease(key).name();
        });
    }

    private void awaitQueued(Worker<?> waiter) {
        waitUntil(() -> !store.waiters(NAME).isEmpty() && waiter.thread().getState() == Thread.State.WAITING);
    }
}
