package io.reactivelock.vertx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.spi.context.storage.ContextLocal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import reactor.core.scheduler.Schedulers;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("The Vert.x lock client")
class ContextTest {
    private static final LockRequest REQUEST = LockRequest.of("order:42").waitTime(Duration.ofMinutes(5));

    /** Must be registered before the Vertx instance is created. */
    private static final ContextLocal<String> REQUEST_ID = ContextLocal.registerLocal(String.class);

    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(2));
    private final InMemoryLockBackend backend = InMemoryLockBackend.create();
    private final FaultyLockBackend network = asynchronous(backend);
    private final VertxLockClient locks = VertxLockClient.create(vertx, network);

    @AfterEach
    void close() {
        vertx.close().await();
    }

    /** Returns a backend that replies on another thread, as a driver does. */
    private static FaultyLockBackend asynchronous(InMemoryLockBackend backend) {
        FaultyLockBackend network = FaultyLockBackend.around(backend, Schedulers.parallel());
        for (LockOperation operation : LockOperation.values()) {
            network.always(operation, LockFault.delayReply(Duration.ofNanos(1)));
        }
        return network;
    }

    private <T> T on(Context context, Supplier<Future<T>> call) {
        Promise<T> result = Promise.promise();
        context.runOnContext(nothing -> call.get().onComplete(result));
        return result.future().await();
    }

    /** Acquires, times out, works, loses a lease and releases, and records the context of each callback. */
    private Future<List<Context>> everyCallback() {
        List<Context> seen = Collections.synchronizedList(new ArrayList<>());
        Runnable note = () -> seen.add(ContextInternal.current());
        return locks.acquire(REQUEST)
                .onComplete(lease -> note.run())
                .compose(lease -> locks.tryAcquire(REQUEST)
                        .onComplete(busy -> note.run())
                        .compose(busy -> locks.acquire(REQUEST.waitTime(Duration.ofMillis(20))))
                        .onComplete(timedOut -> note.run())
                        .recover(timedOut -> Future.succeededFuture(lease))
                        .compose(same -> {
                            lease.lost().onComplete(end -> note.run());
                            return lease.release();
                        })
                        .onComplete(released -> note.run()))
                .compose(released -> locks.withLock(REQUEST, lease -> {
                    note.run();
                    return vertx.timer(1);
                }))
                .onComplete(worked -> note.run())
                .compose(worked -> locks.acquire(REQUEST))
                .compose(lease -> {
                    backend.endLease(lease.name());
                    return lease.lost();
                })
                .onComplete(lost -> note.run())
                .compose(lost -> loseLeaseDuringWork())
                .onComplete(lost -> note.run())
                .map(lost -> seen);
    }

    private Future<LeaseLostException> loseLeaseDuringWork() {
        return locks.withLock(REQUEST, lease -> {
                    backend.endLease(lease.name());
                    return Promise.<LeaseLostException>promise().future();
                })
                .recover(lost -> Future.succeededFuture((LeaseLostException) lost));
    }

    static Stream<ThreadingModel> models() {
        return Stream.of(ThreadingModel.EVENT_LOOP, ThreadingModel.WORKER, ThreadingModel.VIRTUAL_THREAD);
    }

    @ParameterizedTest
    @MethodSource("models")
    @DisplayName("calls back on the verticle's context: event loop, worker or virtual thread")
    void callsBackOnTheVerticlesContext(ThreadingModel model) {
        Promise<Context> started = Promise.promise();
        vertx.deployVerticle(
                        new AbstractVerticle() {
                            @Override
                            public void start() {
                                started.complete(context);
                            }
                        },
                        new DeploymentOptions().setThreadingModel(model))
                .await();
        Context context = started.future().await();
        assertThat(on(context, this::everyCallback)).hasSize(9).containsOnly(context);
    }

    @Test
    @DisplayName("calls back on a duplicated context, with its local data")
    void callsBackOnADuplicatedContext() {
        ContextInternal context =
                ((VertxInternal) vertx).createEventLoopContext().duplicate();
        context.putLocal(REQUEST_ID, "r-1");
        assertThat(on(context, this::everyCallback)).hasSize(9).allSatisfy(seen -> {
            assertThat(seen).isSameAs(context);
            assertThat(seen.getLocal(REQUEST_ID)).isEqualTo("r-1");
        });
    }

    @Test
    @DisplayName("calls back on an event loop if the caller has no context")
    void callsBackOnAnEventLoopIfTheCallerHasNoContext() {
        assertThat(everyCallback().await())
                .hasSize(9)
                .allSatisfy(seen -> assertThat(seen.isEventLoopContext()).isTrue());
    }

    @Test
    @DisplayName("calls back on the context of another verticle that uses the lease")
    void callsBackOnTheContextOfAnotherUserOfTheLease() {
        VertxInternal owner = (VertxInternal) vertx;
        ContextInternal first = owner.createEventLoopContext();
        ContextInternal second = owner.createEventLoopContext();
        VertxLease lease = on(first, () -> locks.acquire(REQUEST));
        Promise<Context> notified = Promise.promise();
        on(second, () -> {
            lease.lost().onComplete(end -> notified.complete(ContextInternal.current()));
            return Future.succeededFuture();
        });
        Context released = on(second, () -> lease.release().map(held -> ContextInternal.current()));
        assertThat(released).isSameAs(second);
        assertThat(notified.future().await()).isSameAs(second);
    }

    @Test
    @DisplayName("fails the future and releases the lock if the work throws, fails or returns null")
    void failsAndReleasesIfTheWorkFails() {
        RuntimeException failure = new IllegalStateException("out of stock");
        assertThatThrownBy(() -> locks.withLock(REQUEST, lease -> {
                            throw failure;
                        })
                        .await())
                .isSameAs(failure);
        assertThatThrownBy(() -> locks.withLock(REQUEST, lease -> Future.failedFuture(failure))
                        .await())
                .isSameAs(failure);
        assertThatThrownBy(() -> locks.withLock(REQUEST, ContextTest::nothing).await())
                .isInstanceOf(NullPointerException.class)
                .hasMessage("the work returned no future");
        assertThat(backend.heldBy(REQUEST.name())).isEmpty();
        assertThat(locks.withLock(REQUEST, lease -> Future.succeededFuture()).await())
                .isNull();
    }

    @SuppressWarnings("NullAway") // a user's work can return null
    private static Future<Integer> nothing(VertxLease lease) {
        return null;
    }

    @Test
    @DisplayName("answers tryAcquire of a held lock with empty, and fails acquire at the deadline")
    void reportsAHeldLockAsEmptyOrAsATimeout() {
        VertxLease held = locks.acquire(REQUEST).await();
        assertThat(locks.tryAcquire(REQUEST).await()).isEmpty();
        assertThatThrownBy(() ->
                        locks.acquire(REQUEST.waitTime(Duration.ofMillis(500))).await())
                .isInstanceOf(LockTimeoutException.class);
        assertThat(held.release().await()).isTrue();
    }

    @Test
    @DisplayName("starts no work if the lease is lost while the context is busy")
    void startsNoWorkIfTheLeaseIsLostWhileTheContextIsBusy() {
        AtomicBoolean begun = new AtomicBoolean();
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        FaultyLockBackend slow = FaultyLockBackend.around(InMemoryLockBackend.create(time), time);
        slow.next(LockOperation.ENQUEUE, LockFault.delayReply(Duration.ofMillis(1)));
        VertxLockClient timed =
                VertxLockClient.create(vertx, slow, LockClientOptions.defaults().scheduler(time));
        ContextInternal context = ((VertxInternal) vertx).createEventLoopContext();
        assertThatThrownBy(() -> on(context, () -> {
                    Future<Void> work = timed.withLock(
                            REQUEST.leaseTime(Duration.ofMillis(50)).withoutRenewal(), lease -> {
                                begun.set(true);
                                return Future.succeededFuture();
                            });
                    // The event loop stays busy while another thread delivers the grant, and lets the lease expire.
                    CompletableFuture.runAsync(() -> time.advanceTimeBy(Duration.ofSeconds(1)))
                            .join();
                    return work;
                }))
                .isInstanceOf(LeaseLostException.class);
        assertThat(begun).isFalse();
    }
}
