package io.reactivelock.vertx;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import reactor.test.scheduler.VirtualTimeScheduler;

/** An unreleased lease that has become unreachable while its verticle keeps running. */
class ForgottenLeaseTest {
    private static final LockRequest REQUEST =
            LockRequest.of("lock").leaseTime(ofSeconds(10)).renewalInterval(ofSeconds(3));

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend server = InMemoryLockBackend.create(time);
    private final List<String> dropped = new CopyOnWriteArrayList<>();
    private final Vertx vertx = Vertx.vertx();
    private final VertxLockClient locks = VertxLockClient.create(
            vertx,
            LockClient.create(
                    server, LockClientOptions.defaults().scheduler(time).observer(new LockObserver() {
                        @Override
                        public void leaseDropped(Lease lease) {
                            dropped.add(lease.name());
                        }
                    })));

    @AfterEach
    void close() {
        vertx.close().await();
        time.dispose();
    }

    static Stream<Function<VertxLockClient, Future<VertxLease>>> acquires() {
        return Stream.of(
                locks -> locks.acquire(REQUEST),
                locks -> locks.tryAcquire(REQUEST).map(lease -> lease.orElseThrow()));
    }

    /** Acquires in a separate method, so that no stack frame of the test keeps the lease reachable. */
    private WeakReference<VertxLease> acquireAndForget(Function<VertxLockClient, Future<VertxLease>> acquire) {
        Promise<WeakReference<VertxLease>> forgotten = Promise.promise();
        vertx.runOnContext(nothing -> acquire.apply(locks)
                .<WeakReference<VertxLease>>map(WeakReference::new)
                .onComplete(forgotten));
        return forgotten.future().await();
    }

    @ParameterizedTest
    @MethodSource("acquires")
    @DisplayName("C9: a forgotten lease is reported, and expires without waiting for the undeploy")
    void reportsAForgottenLeaseAndLetsItExpire(Function<VertxLockClient, Future<VertxLease>> acquire) {
        WeakReference<VertxLease> lease = acquireAndForget(acquire);
        for (int i = 0; lease.get() != null; i++) {
            assertThat(i).as("garbage collections that found the lease in use").isLessThan(100);
            System.gc();
        }
        time.advanceTimeBy(ofSeconds(9));
        assertThat(dropped).containsExactly("lock");
        assertThat(server.heldBy("lock")).isPresent();
        time.advanceTimeBy(ofSeconds(1));
        assertThat(server.heldBy("lock")).isEmpty();
    }

    @Test
    @DisplayName("C9: a lease is renewed while a listener waits for its loss, as a leader does")
    void renewsALeaseWithALossListener() {
        Promise<LeaseLoss> loss = Promise.promise();
        WeakReference<VertxLease> lease = acquireAndForget(client ->
                client.acquire(REQUEST).onSuccess(leader -> leader.lost().onComplete(loss)));
        System.gc();
        time.advanceTimeBy(ofSeconds(30));
        assertThat(server.heldBy("lock")).isPresent();
        assertThat(Objects.requireNonNull(lease.get()).release().await()).isTrue();
        assertThat(loss.future().await()).isNull();
        assertThat(dropped).isEmpty();
    }

    @Test
    @DisplayName("C9: work under a lock keeps its lease, even if it never uses the lease")
    void renewsALeaseWhileItsWorkRuns() {
        Promise<String> work = Promise.promise();
        Promise<Void> began = Promise.promise();
        Promise<String> result = Promise.promise();
        vertx.runOnContext(nothing -> locks.withLock(REQUEST, lease -> {
                    began.complete();
                    return work.future();
                })
                .onComplete(result));
        began.future().await();
        System.gc();
        time.advanceTimeBy(ofSeconds(30));
        assertThat(server.heldBy("lock")).isPresent();
        work.complete("done");
        assertThat(Objects.requireNonNull(result.future().await())).isEqualTo("done");
        assertThat(dropped).isEmpty();
    }
}
