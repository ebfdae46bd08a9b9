package io.reactivelock.blocking;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** A thread that asks for a lock that it holds. (A11, A15 to A17) */
class BlockingReentryTest {
    private static final LockRequest PLAIN = LockRequest.of("item").waitTime(Duration.ofMinutes(2));
    private static final LockRequest AGAIN = PLAIN.reentrant();

    private final LockClient client = LockClient.create(InMemoryLockBackend.create());
    private final BlockingLockClient locks = BlockingLockClient.create(client);

    @AfterEach
    void close() {
        client.close().block(PATIENCE);
    }

    @Test
    void aPlainRequestFailsOrSkipsAtOnce() {
        locks.runWithLock(PLAIN, outer -> {
            assertThatIllegalStateException()
                    .isThrownBy(() -> locks.runWithLock(PLAIN, inner -> {}))
                    .withMessageContaining("held by this thread");
            assertThat(locks.tryAcquire(PLAIN, Duration.ofDays(1))).isEmpty();
            assertThat(locks.tryWithLock(AGAIN, Lease::token)).contains(outer.token());
        });
    }

    @Test
    void parallelBranchesStoreEachSale() {
        ExecutorService threads = Executors.newFixedThreadPool(8);
        AtomicInteger sold = new AtomicInteger();
        Runnable sale = () -> locks.runWithLock(AGAIN, inner -> {
            int read = sold.get();
            Mono.delay(Duration.ofMillis(1)).block();
            sold.set(read + 1);
        });

        try {
            locks.runWithLock(
                    PLAIN,
                    outer -> CompletableFuture.allOf(Stream.generate(
                                            () -> CompletableFuture.runAsync(sale, HeldLock.propagating(threads)))
                                    .limit(100)
                                    .toArray(CompletableFuture<?>[]::new))
                            .join());
        } finally {
            threads.shutdown();
        }

        assertThat(sold).hasValue(100);
    }

    /** Runs work on the only worker of a pool, which therefore runs each task that it joins itself. */
    private static void onWorker(Runnable work) throws Exception {
        ForkJoinPool pool = new ForkJoinPool(1);
        try {
            CompletableFuture.runAsync(work, pool).get(2, TimeUnit.MINUTES);
        } finally {
            pool.shutdown();
        }
    }

    /** Lets the waiting worker run a task from its queue. */
    private static void help(Runnable task) {
        ForkJoinTask<?> queued = ForkJoinTask.adapt(task).fork();
        ForkJoinTask.helpQuiesce();
        queued.join();
    }

    private void reenter() {
        locks.runWithLock(AGAIN, lease -> assertThat(lease.isReentry()).isTrue());
    }

    private void expectRefusal() {
        assertThatIllegalStateException().isThrownBy(this::reenter).withMessageContaining("fork-join worker");
        assertThat(locks.tryAcquire(AGAIN)).isEmpty();
    }

    @Test
    void aStolenTaskDoesNotReenterTheWorkersLock() throws Exception { // A21
        onWorker(() -> {
            locks.runWithLock(AGAIN, outer -> {
                help(this::expectRefusal);
                help(() -> locks.runWithLock(AGAIN.name("other"), other -> expectRefusal()));
                help(() -> HeldLock.carrying(this::expectRefusal).run());
                Runnable sibling = HeldLock.carrying(this::expectRefusal);
                locks.runWithLock(AGAIN, turn -> help(sibling));
            });
            try (HeldLock held = locks.acquire(AGAIN)) {
                assertThat(held.lease().isReentry()).isFalse();
                help(this::expectRefusal);
            }
        });
    }

    @Test
    void aReleasedLeaseOfAWorkerDoesNotStopItsOtherTasks() throws Exception { // A21
        Runnable unrelated = () ->
                locks.runWithLock(AGAIN, own -> assertThat(own.isReentry()).isFalse());

        onWorker(locks.withLock(AGAIN, outer -> HeldLock.carrying(() -> help(unrelated))));
    }

    @Test
    void aForkJoinWorkerReentersItsOwnLock() throws Exception { // A21
        Runnable holder = () -> {
            locks.runWithLock(AGAIN, outer -> {
                reenter();
                ForkJoinTask.adapt(this::reenter).invoke();
                help(HeldLock.carrying(this::reenter));
            });
            try (HeldLock held = locks.acquire(AGAIN)) {
                assertThat(held.lease().isReentry()).isFalse();
                reenter();
            }
        };

        onWorker(holder);
        onWorker(() -> help(holder));
    }

    @Test
    void eachGuardAdvancesOnce() {
        List<String> advances = new CopyOnWriteArrayList<>();
        BlockingLockClient first = locks.guard(new Noting("first", advances));
        BlockingLockClient second = locks.guard(new Noting("second", advances));

        first.runWithLock(
                AGAIN, outer -> Stream.of(first, second, second).forEach(each -> each.runWithLock(AGAIN, inner -> {})));

        assertThat(advances).containsExactly("first", "second");
    }

    private record Noting(String name, List<String> advances) implements FencingGuard {
        @Override
        public Mono<Void> advance(String resource, FencingToken token) {
            return Mono.fromRunnable(() -> advances.add(name));
        }

        @Override
        public Object fence() {
            return name;
        }

        @Override
        public FencingGuardOptions options() {
            return FencingGuardOptions.defaults();
        }
    }
}
