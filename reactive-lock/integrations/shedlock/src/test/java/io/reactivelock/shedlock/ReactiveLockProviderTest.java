package io.reactivelock.shedlock;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.shedlock.Jobs.job;
import static io.reactivelock.shedlock.ReactiveLockProvider.currentLease;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.ChangesJvm;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.AbstractQueuedSynchronizer;
import java.util.concurrent.locks.LockSupport;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import net.javacrumbs.shedlock.support.LockException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("The provider for ShedLock, in virtual time")
@ChangesJvm("ShedLock's clock")
class ReactiveLockProviderTest {
    @AutoClose("dispose")
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private final InMemoryLockBackend store = InMemoryLockBackend.create(time);
    private final FaultyLockBackend network = FaultyLockBackend.around(store.anotherClient(), time);
    private final LockClient locks = client(network);
    private final ReactiveLockProvider provider = ReactiveLockProvider.create(locks);
    private final ReactiveLockProvider other = ReactiveLockProvider.create(client(store.anotherClient()));

    @AfterEach
    void restoreClock() {
        ClockProvider.setClock(Clock.systemUTC());
    }

    private LockClient client(LockBackend backend) {
        return LockClient.create(backend, LockClientOptions.defaults().scheduler(time));
    }

    private static void run(LockProvider provider, LockConfiguration job, Runnable work) {
        List<String> ran = new ArrayList<>();
        Runnable task = () -> {
            work.run();
            ran.add(job.getName());
        };
        new DefaultLockingTaskExecutor(provider).executeWithLock(task, job);
        assertThat(ran).hasSize(1);
    }

    private boolean isFree() {
        Optional<SimpleLock> lock = other.lock(job("report"));
        lock.ifPresent(SimpleLock::unlock);
        return lock.isPresent();
    }

    private void assertFreeAfter(Duration delay) {
        time.advanceTimeBy(delay.minusMillis(1));
        assertThat(isFree()).isFalse();
        time.advanceTimeBy(ofMillis(1));
        assertThat(isFree()).isTrue();
    }

    /** No request of this instance reaches the store any more. */
    private void crash() {
        for (LockOperation operation : LockOperation.values()) {
            network.always(operation, LockFault.refuse(Kind.TRANSIENT));
        }
    }

    private void lose(String name) {
        store.steal(name);
        time.advanceTimeBy(ofSeconds(10));
    }

    @Test
    @DisplayName("keeps the lock of a job that runs longer than lockAtMostFor, also against its own instance")
    void keepsTheLockBeyondLockAtMostFor() {
        run(provider, job("report", ofMinutes(1), ZERO), () -> {
            time.advanceTimeBy(ofHours(1));
            assertThat(isFree()).isFalse();
            assertThat(provider.lock(job("report"))).isEmpty();
            assertThat(currentLease().isValid()).isTrue();
        });
        assertThat(isFree()).isTrue();
    }

    @Test
    @DisplayName("keeps the lock through an outage, and frees that of a dead instance after lockAtMostFor")
    void freesADeadInstancesLockAfterLockAtMostFor() {
        run(provider, job("report", ofMinutes(10), ZERO), () -> {
            crash();
            time.advanceTimeBy(ofMinutes(9));
            assertThat(currentLease().isValid()).isTrue();
            assertFreeAfter(ofMinutes(1));
        });
    }

    @Test
    @DisplayName("frees the lock of a dead instance after maxLeaseTime")
    void freesADeadInstancesLockAfterMaxLeaseTime() {
        run(provider.maxLeaseTime(ofSeconds(30)), job("report"), () -> {
            crash();
            assertFreeAfter(ofSeconds(30));
        });
    }

    @Test
    @DisplayName("B15: ends the lock at lockAtMostFor without keep-alive, and LockExtender moves that end")
    void endsAtLockAtMostForWithoutKeepAlive() {
        run(provider.withoutKeepAlive(), job("report", ofMinutes(1), ZERO), () -> {
            FencingToken token = currentLease().token();
            time.advanceTimeBy(ofSeconds(59));
            LockExtender.extendActiveLock(ofMinutes(5), ZERO);
            assertThat(currentLease().token()).isEqualTo(token);
            assertThat(network.calls(LockOperation.RELEASE)).isZero();
            assertFreeAfter(ofMinutes(5));
            assertThat(currentLease().lost().block().reason()).isEqualTo(LeaseLoss.Reason.MAX_HOLD);
        });
    }

    @Test
    @DisplayName("frees the lock of a dead instance near lockAtMostFor from its start, without keep-alive")
    void freesADeadInstancesLockWithoutKeepAlive() {
        run(provider.withoutKeepAlive(), job("report"), () -> {
            time.advanceTimeBy(ofMinutes(50));
            crash();
            time.advanceTimeBy(ofMinutes(10).plusSeconds(72 + 10)); // the drift margin and one renewal interval
            assertThat(isFree()).isTrue();
        });
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"unlock", "crash", "shutdown"})
    @DisplayName("C11: keeps the lock for lockAtLeastFor from the acquisition, even above the lease time, after")
    void keepsTheLockForLockAtLeastFor(String end) {
        run(provider.maxLeaseTime(ofSeconds(30)), job("report", ofHours(1), ofMinutes(14)), () -> {
            if (end.equals("crash")) {
                crash();
            }
            time.advanceTimeBy(ofMinutes(1));
            if (end.equals("shutdown")) {
                locks.close().subscribe();
            }
        });
        if (end.equals("unlock")) {
            assertThat(provider.lock(job("report"))).isEmpty();
        }
        assertFreeAfter(ofMinutes(13));
    }

    @ParameterizedTest(name = "{0} minutes")
    @ValueSource(ints = {1, 30})
    @DisplayName("C11: replaces lockAtLeastFor in an extension")
    void anExtensionReplacesLockAtLeastFor(int minutes) {
        run(provider, job("report", ofMinutes(10), ofMinutes(10)), () -> {
            time.advanceTimeBy(ofMinutes(2));
            LockExtender.extendActiveLock(ofHours(1), ofMinutes(minutes));
        });
        assertFreeAfter(ofMinutes(minutes));
    }

    @Test
    @DisplayName("works inside KeepAliveLockProvider")
    void worksInsideKeepAliveLockProvider() {
        InstantSource virtual = () -> Instant.ofEpochMilli(time.now(TimeUnit.MILLISECONDS));
        ClockProvider.setClock(virtual.withZone(ZoneOffset.UTC));
        List<Runnable> extensions = new ArrayList<>();
        ScheduledThreadPoolExecutor manual = new ScheduledThreadPoolExecutor(0) {
            @Override
            public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
                extensions.add(task);
                return super.schedule(() -> {}, 0, unit);
            }
        };
        LockProvider wrapped = new KeepAliveLockProvider(provider.withoutKeepAlive(), manual);
        run(wrapped, job("report", ofMinutes(10), ofMinutes(7)), () -> {
            for (int i = 0; i < 6; i++) {
                time.advanceTimeBy(ofMinutes(5));
                extensions.removeFirst().run();
                assertThat(isFree()).isFalse();
            }
        });
        manual.shutdown();
        assertThat(isFree()).isTrue();
    }

    @Test
    @DisplayName("A10: fits the lease to a store's range, and rejects a lockAtLeastFor that the store cannot keep")
    void fitsTheLeaseToTheStoresRange() {
        ReactiveLockProvider narrow = ReactiveLockProvider.create(client(new DelegatingLockBackend(network) {
            @Override
            public LeaseTimes leaseTimes() {
                return new LeaseTimes(ofSeconds(15), ofSeconds(60), ofSeconds(1));
            }
        }));
        run(narrow, job("report", ofSeconds(2), ZERO), () -> {});
        run(narrow.withoutKeepAlive(), job("report"), () -> assertFreeAfter(ofHours(1)));
        long attempts = network.calls(LockOperation.TRY_ACQUIRE);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> narrow.lock(job("report", ofHours(1), ofSeconds(61))))
                .withMessageContaining("lockAtLeastFor of lock 'report' must be at most 1m");
        assertThatIllegalArgumentException().isThrownBy(() -> narrow.lock(job("report", Duration.ofDays(366), ZERO)));
        assertThatIllegalArgumentException().isThrownBy(() -> narrow.lock(job("line\nbreak")));
        assertThatIllegalArgumentException().isThrownBy(() -> narrow.maxLeaseTime(ofMillis(999)));
        assertThat(network.calls(LockOperation.TRY_ACQUIRE)).isEqualTo(attempts);
    }

    /** Runs an empty job on another thread, and lets the time pass only while that thread waits for a timer. */
    private boolean runs(LockProvider instance, LockConfiguration job) {
        CompletableFuture<Boolean> ran = new CompletableFuture<>();
        Thread thread = new Thread(() -> {
            try {
                Optional<SimpleLock> lock = instance.lock(job);
                lock.ifPresent(SimpleLock::unlock);
                ran.complete(lock.isPresent());
            } catch (RuntimeException e) {
                ran.completeExceptionally(e);
            }
        });
        thread.start();
        long start = System.nanoTime();
        while (!ran.isDone()) {
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(PATIENCE);
            // The blocker of a latch shows its count, so a thread that was just woken does not count as waiting.
            if (LockSupport.getBlocker(thread) instanceof AbstractQueuedSynchronizer latch
                    && latch.toString().contains("State = 1")) {
                time.advanceTimeBy(ofMillis(10));
            } else {
                LockSupport.parkNanos(10_000);
            }
        }
        try {
            return ran.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof LockException failure ? failure : e;
        }
    }

    @Test
    @DisplayName("A4: throws a permanent failure of the store at once")
    void throwsAPermanentFailureAtOnce() {
        network.next(LockOperation.TRY_ACQUIRE, LockFault.refuse(Kind.PERMANENT));
        assertThatThrownBy(() -> provider.lock(job("report")))
                .isInstanceOf(LockException.class)
                .hasCauseInstanceOf(LockBackendException.class);
        assertThatIllegalStateException().isThrownBy(ReactiveLockProvider::currentLease);
        assertThat(isFree()).isTrue();
    }

    @Test
    @DisplayName("runs a due job after an outage, and throws if the outage lasts three reply timeouts")
    void runsADueJobAfterAnOutage() {
        network.next(LockOperation.TRY_ACQUIRE, LockFault.refuse(Kind.TRANSIENT));
        network.next(LockOperation.TRY_ACQUIRE, LockFault.breakOff());
        assertThat(runs(provider, job("report"))).isTrue();

        crash();
        long start = time.now(TimeUnit.SECONDS);
        assertThatThrownBy(() -> runs(provider, job("report"))).isInstanceOf(LockException.class);
        assertThat(time.now(TimeUnit.SECONDS) - start).isEqualTo(30);
    }

    @Test
    @DisplayName("A4: does not report its own unanswered try as another holder")
    void doesNotMistakeItsUnansweredTryForAnotherHolder() {
        network.next(LockOperation.TRY_ACQUIRE, LockFault.breakOff());
        network.always(LockOperation.RELEASE, LockFault.refuse(Kind.TRANSIENT));
        network.always(LockOperation.LEAVE, LockFault.refuse(Kind.TRANSIENT));
        assertThatThrownBy(() -> runs(provider, job("report"))).isInstanceOf(LockException.class);
    }

    @Test
    @DisplayName("runs a job at a rate that equals lockAtLeastFor, although the store ends each minimum late")
    void runsAtARateThatEqualsLockAtLeastFor() {
        network.always(LockOperation.TRY_ACQUIRE, LockFault.delayReply(ofMillis(20)));
        network.always(LockOperation.RENEW, LockFault.delayRequest(ofMillis(30)));
        for (int run = 0; run < 20; run++) {
            time.advanceTimeTo(Instant.EPOCH.plusSeconds(60L * run).plusMillis(run % 2 * 40L));
            assertThat(runs(provider, job("report", ofMinutes(10), ofMinutes(1))))
                    .as("run %d", run)
                    .isTrue();
        }
        time.advanceTimeBy(ofSeconds(59));
        assertThat(runs(provider, job("report", ofMinutes(10), ofMinutes(1)))).isFalse();
    }

    @Test
    @DisplayName("C12: gives the store the time of an extension, so that the lock outlasts an outage")
    void extensionReachesTheStore() {
        run(provider.withoutKeepAlive(), job("report", ofSeconds(4), ZERO), () -> {
            LockExtender.extendActiveLock(ofMinutes(10), ZERO);
            crash();
            time.advanceTimeBy(ofMinutes(9));
            assertThat(currentLease().isValid()).isTrue();
            assertFreeAfter(ofMinutes(1));
        });
    }

    @Test
    @DisplayName("C13: keeps the lock of a running job after its client has closed, and frees it at the job's end")
    void keepsARunningJobsLockAfterTheClientHasClosed() {
        run(provider, job("report", ofMinutes(1), ZERO), () -> {
            CompletableFuture<Void> closed = locks.close().toFuture();
            time.advanceTimeBy(ofHours(1));
            assertThat(closed).isCompleted();
            assertThat(isFree()).isFalse();
        });
        assertThat(isFree()).isTrue();
    }

    @Test
    @DisplayName("B17: starts no job on a lease that was taken away, also without keep-alive")
    void startsNoJobOnALostLease() {
        LockProvider slowOld = job -> {
            lose("report");
            return Optional.of(() -> {});
        };
        assertThatThrownBy(() -> provider.withoutKeepAlive().alsoLock(slowOld).lock(job("report")))
                .hasMessageContaining("lost before its job started");
    }

    @Test
    @DisplayName("finds the lease of a job by its name, when ShedLock enters that job again inside another")
    void findsTheLeaseOfAReenteredJob() {
        run(provider, job("a"), () -> {
            Lease outer = currentLease();
            run(
                    provider,
                    job("b"),
                    () -> run(
                            provider,
                            job("a"),
                            () -> assertThat(HeldLock.current("a")).containsSame(outer)));
            assertThat(HeldLock.current("b")).isEmpty();
        });
    }

    @Test
    @DisplayName("shows a job its own lease inside another lock that it has taken")
    void showsAJobItsOwnLeaseInsideAnotherLock() {
        BlockingLockClient blocking = BlockingLockClient.create(locks);
        run(provider, job("report"), () -> {
            String name = blocking.withLock(
                    LockRequest.of("order:42"), inner -> currentLease().name());
            assertThat(name).isEqualTo("report");
        });
    }

    @Test
    @DisplayName("refuses to extend a lost lock, and lets ShedLock report that")
    void extendsNoLostLock() {
        assertThatThrownBy(() -> run(provider, job("report"), () -> {
                    store.steal("report");
                    LockExtender.extendActiveLock(ofHours(1), ZERO);
                }))
                .isInstanceOf(LockExtender.LockCanNotBeExtendedException.class);
        assertThatIllegalStateException().isThrownBy(ReactiveLockProvider::currentLease);
    }

    @Test
    @DisplayName("shows each job its own lease and its loss, without an interrupt")
    void showsEachNestedJobItsOwnLease() {
        run(provider, job("report"), () -> {
            Lease outer = currentLease();
            run(provider, job("inner"), () -> {
                lose("inner");
                assertThat(currentLease().name()).isEqualTo("inner");
                assertThat(currentLease().isValid()).isFalse();
                assertThat(Thread.interrupted()).isFalse();
            });
            assertThat(currentLease()).isSameAs(outer);
        });
        assertThatIllegalStateException().isThrownBy(ReactiveLockProvider::currentLease);
    }

    @Test
    @DisplayName("B7: interrupts a job that lost its lease, until that job ends")
    void interruptsAJobThatLostItsLease() {
        ReactiveLockProvider interrupting = provider.interruptOnLoss();
        run(interrupting, job("report"), () -> {
            run(interrupting, job("first"), () -> {
                lose("first");
                assertThat(Thread.currentThread().isInterrupted()).isTrue();
            });
            assertThat(Thread.currentThread().isInterrupted()).isFalse();
            run(interrupting, job("second"), () -> {
                lose("second");
                lose("report");
            });
            assertThat(Thread.currentThread().isInterrupted()).isTrue();
        });
        assertThat(Thread.interrupted()).isFalse();
    }

    @Test
    @DisplayName("sends no interrupt for a loss that is reported during the unlock")
    void sendsNoInterruptDuringTheUnlock() {
        LockProvider slowOld = job -> Optional.of(() -> lose("report"));
        run(provider.interruptOnLoss().alsoLock(slowOld), job("report"), () -> {});
        assertThat(Thread.interrupted()).isFalse();
    }

    @Test
    @DisplayName("takes and frees a lock on an interrupted thread, and keeps that interrupt")
    void keepsAForeignInterrupt() {
        Thread.currentThread().interrupt();
        run(provider.interruptOnLoss(), job("report"), () -> {});
        assertThat(Thread.interrupted()).isTrue();
        assertThat(isFree()).isTrue();
    }

    @Test
    @DisplayName("loses the lease when the old provider's lock ends without a confirmed extension")
    void losesTheLeaseIfTheOldStoreIsSilent() {
        SimpleLock old = () -> {};
        ExtensibleLockProvider oldProvider = job -> Optional.of(old);
        run(provider.alsoLock(oldProvider), job("report"), () -> {
            time.advanceTimeBy(ofMinutes(59));
            assertThat(currentLease().isValid()).isTrue();
            time.advanceTimeBy(ofMinutes(1));
            assertThat(currentLease().isValid()).isFalse();
        });
    }

    @Test
    @DisplayName("frees its own lock at once if the old provider refuses or fails")
    void freesItsLockIfTheOldProviderRefuses() {
        LockConfiguration job = job("report", ofHours(1), ofMinutes(10));
        assertThat(provider.alsoLock(any -> Optional.empty()).lock(job)).isEmpty();
        assertThat(isFree()).isTrue();

        LockException down = new LockException("down");
        LockProvider failing = any -> {
            throw down;
        };
        assertThatThrownBy(() -> provider.alsoLock(failing).lock(job)).isSameAs(down);
        assertThat(isFree()).isTrue();
    }
}
