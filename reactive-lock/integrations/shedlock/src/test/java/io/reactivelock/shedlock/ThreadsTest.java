package io.reactivelock.shedlock;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.shedlock.Jobs.job;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.reactivelock.LockClient;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("The threads that call the provider for ShedLock")
class ThreadsTest {
    private final VirtualTimeScheduler wire = VirtualTimeScheduler.create();
    private final InMemoryLockBackend store = InMemoryLockBackend.create();
    private final FaultyLockBackend network = FaultyLockBackend.around(store, wire);
    private final LockClient locks = LockClient.create(network);
    private final ReactiveLockProvider provider =
            ReactiveLockProvider.create(locks).replyTimeout(PATIENCE);

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
        wire.dispose();
    }

    private static void assertRejected(String call, Runnable blocking) {
        assertThatIllegalStateException()
                .isThrownBy(() -> Mono.fromRunnable(blocking)
                        .subscribeOn(Schedulers.parallel())
                        .block(PATIENCE))
                .withMessageStartingWith("ShedLock's " + call + " blocks");
    }

    @Test
    @DisplayName("G1: are rejected if they are event loops, and a rejected unlock still frees the lock")
    void rejectsEventLoops() {
        assertRejected("lock()", () -> assertThat(provider.lock(job("report"))).isPresent());
        assertThat(network.calls(LockOperation.TRY_ACQUIRE)).isZero();

        SimpleLock lock = provider.lock(job("report")).orElseThrow();
        assertRejected("extend()", () -> lock.extend(ofHours(1), ZERO));
        assertRejected("unlock()", lock::unlock);
        waitUntil(() -> store.heldBy("report").isEmpty());
        assertThatIllegalStateException().isThrownBy(ReactiveLockProvider::currentLease);
    }

    static Stream<Named<ExecutorService>> executors() {
        return Stream.of(
                Named.of("platform threads", Executors.newCachedThreadPool()),
                Named.of("virtual threads", Executors.newVirtualThreadPerTaskExecutor()));
    }

    @ParameterizedTest
    @MethodSource("executors")
    @DisplayName("can all wait at once, and each finds its own lease")
    void manyThreadsCanWaitAtOnce(ExecutorService threads) throws Exception {
        int jobs = 300; // more than the 256 carriers of virtual threads
        network.always(LockOperation.TRY_ACQUIRE, LockFault.delayReply(ofMillis(1)));
        List<Future<String>> names = new ArrayList<>();
        for (int i = 0; i < jobs; i++) {
            String name = "job:" + i;
            names.add(threads.submit(() -> {
                SimpleLock lock = provider.lock(job(name)).orElseThrow();
                String found = ReactiveLockProvider.currentLease().name();
                lock.extend(ofHours(1), ZERO).orElseThrow().unlock();
                return found;
            }));
        }
        threads.shutdown();
        waitUntil(() -> network.calls(LockOperation.TRY_ACQUIRE) == jobs);
        waitUntil(() -> {
            wire.advanceTimeBy(ofMillis(1));
            return threads.isTerminated();
        });
        for (int i = 0; i < jobs; i++) {
            assertThat(names.get(i).get()).isEqualTo("job:" + i);
        }
    }

    @Test
    @DisplayName("hold no monitor while they wait")
    void holdsNoMonitorWhileWaiting() throws Exception {
        SimpleLock lock = provider.lock(job("report")).orElseThrow();
        for (LockOperation call : List.of(LockOperation.TRY_ACQUIRE, LockOperation.RELEASE)) {
            network.next(call, LockFault.delayReply(ofMillis(1)));
            long before = network.calls(call);
            FutureTask<Boolean> run = call == LockOperation.RELEASE
                    ? new FutureTask<>(lock::unlock, true)
                    : new FutureTask<>(() -> provider.lock(job("report")).isEmpty());
            Thread thread = new Thread(run);
            thread.start();
            waitUntil(() -> network.calls(call) > before && thread.getState() == Thread.State.WAITING);

            long[] id = {thread.threadId()};
            assertThat(ManagementFactory.getThreadMXBean()
                            .getThreadInfo(id, true, false)[0]
                            .getLockedMonitors())
                    .isEmpty();
            waitUntil(() -> {
                wire.advanceTimeBy(ofMillis(1));
                return run.isDone();
            });
            assertThat(run.get()).isTrue();
        }
    }
}
