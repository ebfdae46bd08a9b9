package io.reactivelock.blocking.internal;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.netty.channel.DefaultEventLoop;
import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.vertx.core.Vertx;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.publisher.TestPublisher;

@DisplayName("A blocking call")
class BlockingCallsTest {
    private static Optional<Throwable> rejectionOn(Executor threads) throws Exception {
        return CompletableFuture.supplyAsync(
                        () -> Optional.ofNullable(catchThrowable(() -> BlockingCalls.requireBlockingThread("lock()"))),
                        threads)
                .get(2, MINUTES);
    }

    private static void assertRejectedOn(Executor threads) throws Exception {
        assertThat(rejectionOn(threads).orElseThrow())
                .isInstanceOf(IllegalStateException.class)
                .hasMessageStartingWith("lock() blocks")
                .hasMessageContaining("boundedElastic");
    }

    @Test
    @DisplayName("G1: is rejected on the event loops of Reactor, Netty and Vert.x, but not on their workers")
    void rejectsEventLoops() throws Exception {
        assertRejectedOn(Schedulers.parallel()::schedule);
        assertThat(rejectionOn(Schedulers.boundedElastic()::schedule)).isEmpty();

        EventExecutor loop = new DefaultEventLoop();
        EventExecutor worker = new DefaultEventExecutor();
        Vertx vertx = Vertx.vertx();
        try {
            assertRejectedOn(loop);
            assertThat(rejectionOn(worker)).isEmpty();
            assertRejectedOn(task -> vertx.runOnContext(nothing -> task.run()));
            assertThat(rejectionOn(task -> vertx.executeBlocking(() -> {
                        task.run();
                        return true;
                    })))
                    .isEmpty();
        } finally {
            loop.shutdownGracefully(0, 0, MINUTES).sync();
            worker.shutdownGracefully(0, 0, MINUTES).sync();
            vertx.close().await(2, MINUTES);
        }
    }

    @Test
    @DisplayName("returns a value or nothing, and throws an error unchanged")
    void passesResultsOn() throws InterruptedException {
        RuntimeException failure = new IllegalStateException("down");
        assertThat(BlockingCalls.await(Mono.just(1))).contains(1);
        assertThat(BlockingCalls.await(Mono.empty())).isEmpty();
        assertThatThrownBy(() -> BlockingCalls.await(Mono.error(failure))).isSameAs(failure);
        assertThatThrownBy(() -> BlockingCalls.awaitUninterruptibly(Mono.error(failure)))
                .isSameAs(failure);
    }

    @Test
    @DisplayName("A3: releases a lease that arrives after an interrupt")
    void releasesALateLease() {
        InMemoryLockBackend store = InMemoryLockBackend.create();
        LockClient locks = LockClient.create(store);
        try {
            Lease lease = locks.acquire(LockRequest.of("job")).block();
            TestPublisher<Lease> slow = TestPublisher.createNoncompliant(TestPublisher.Violation.DEFER_CANCELLATION);
            Mono<Lease> acquire = Mono.fromDirect(slow)
                    .doOnRequest(n -> Thread.currentThread().interrupt());

            assertThatThrownBy(() -> BlockingCalls.awaitLease(acquire, null, Wait.of(Wait.ENDLESS, true)))
                    .isInstanceOf(InterruptedException.class);
            slow.assertWasCancelled();
            assertThat(store.heldBy("job")).isPresent();
            slow.next(lease);

            assertThat(store.heldBy("job")).isEmpty();
        } finally {
            locks.close().block();
        }
    }

    @Test
    @DisplayName("does not start on an interrupted thread, unless it is uninterruptible")
    void seesAnEarlierInterrupt() {
        AtomicBoolean started = new AtomicBoolean();
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> BlockingCalls.await(Mono.fromRunnable(() -> started.set(true))))
                .isInstanceOf(InterruptedException.class);
        assertThat(started).isFalse();

        Thread.currentThread().interrupt();
        Optional<Integer> value =
                BlockingCalls.awaitUninterruptibly(Mono.just(1).publishOn(Schedulers.parallel()));
        assertThat(Thread.interrupted()).isTrue();
        assertThat(value).contains(1);
    }
}
