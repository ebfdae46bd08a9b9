package io.reactivelock.vertx;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("The end of a verticle ends its waits, leases and work")
@Tag("long")
class UndeployTest {
    private static final String NAME = "order:42";
    private static final LockRequest REQUEST =
            LockRequest.of(NAME).leaseTime(Duration.ofHours(1)).waitTime(Duration.ofHours(1));

    private static final LockClientOptions PATIENT =
            LockClientOptions.defaults().disposeTimeout(Duration.ofHours(1));

    private final Vertx vertx = Vertx.vertx();
    private final InMemoryLockBackend server = InMemoryLockBackend.create();
    private final FaultyLockBackend network = FaultyLockBackend.around(server, Schedulers.parallel());
    private final LockClient shared = LockClient.create(network, PATIENT);
    private final VertxLockClient locks = VertxLockClient.create(vertx, shared);

    @AfterEach
    void close() {
        vertx.close().await();
        shared.close().block(PATIENCE);
    }

    /** The event that ends the verticle's locks. */
    enum End {
        UNDEPLOY {
            @Override
            Future<Void> of(Vertx vertx, VertxLockClient locks, String deployment) {
                return vertx.undeploy(deployment);
            }
        },
        CLOSED_CLIENT {
            @Override
            Future<Void> of(Vertx vertx, VertxLockClient locks, String deployment) {
                return locks.close();
            }
        },
        CLOSED_VERTX {
            @Override
            Future<Void> of(Vertx vertx, VertxLockClient locks, String deployment) {
                return vertx.close();
            }
        };

        abstract Future<Void> of(Vertx vertx, VertxLockClient locks, String deployment);
    }

    /** A deployed verticle, and the result of the call in its start method. */
    private record Deployed<T>(String id, Future<T> result) {}

    private <T> Deployed<T> deploy(Supplier<Future<T>> start) {
        Promise<T> result = Promise.promise();
        String id = vertx.deployVerticle(new AbstractVerticle() {
                    @Override
                    public void start() {
                        start.get().onComplete(result);
                    }
                })
                .await();
        return new Deployed<>(id, result.future());
    }

    private void expectNothingLeft() {
        assertThat(server.heldBy(NAME)).isEmpty();
        assertThat(server.waiters(NAME)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("A3: a waiting acquire fails, and leaves the queue")
    void failsAWaiterAndLeavesTheQueue(End end) {
        Lease other = Objects.requireNonNull(shared.acquire(REQUEST).block(PATIENCE));
        Deployed<VertxLease> waiter = deploy(() -> locks.acquire(REQUEST));
        network.whenCalled(LockOperation.ENQUEUE, 2).block(PATIENCE);

        end.of(vertx, locks, waiter.id).await();

        assertThatThrownBy(waiter.result::await).isInstanceOf(LockClientDisposedException.class);
        network.whenCalled(LockOperation.LEAVE, 1).block(PATIENCE);
        assertThat(other.release().block(PATIENCE)).isTrue();
        shared.close().block(PATIENCE);
        expectNothingLeft();
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("A3, G2: a grant in flight is released")
    void releasesAGrantInFlight(End end) {
        VirtualTimeScheduler replies = VirtualTimeScheduler.create();
        FaultyLockBackend slow = FaultyLockBackend.around(server, replies);
        slow.next(LockOperation.ENQUEUE, LockFault.delayReply(Duration.ofSeconds(1)));
        LockClient engine = LockClient.create(slow, PATIENT);
        VertxLockClient own = VertxLockClient.create(vertx, engine);
        Deployed<VertxLease> late = deploy(() -> own.acquire(REQUEST));
        slow.whenCalled(LockOperation.ENQUEUE, 1).block(PATIENCE);

        end.of(vertx, own, late.id).await();

        assertThatThrownBy(late.result::await).isInstanceOf(LockClientDisposedException.class);
        assertThat(server.heldBy(NAME)).as("the grant in flight").isPresent();
        replies.advanceTimeBy(Duration.ofSeconds(1));
        engine.close().block(PATIENCE);
        expectNothingLeft();
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("C4: a held lease is lost, and released before the undeploy or close completes")
    void releasesAHeldLeaseAndReportsItsLoss(End end) {
        Promise<LeaseLoss> lossSignal = Promise.promise();
        Deployed<VertxLease> holder = deploy(
                () -> locks.acquire(REQUEST).onSuccess(lease -> lease.lost().onComplete(lossSignal)));
        VertxLease lease = holder.result.await();

        network.next(LockOperation.RELEASE, LockFault.delayRequest(Duration.ofMillis(100)));

        end.of(vertx, locks, holder.id).await();

        expectNothingLeft();
        assertThat(lease.isValid()).isFalse();
        assertThat(lossSignal.future().await().reason()).isEqualTo(LeaseLoss.Reason.DISPOSED);
        assertThat(lossSignal.future().await().token()).isEqualTo(lease.token());
        if (end != End.CLOSED_VERTX) { // a closed Vertx delivers no result
            assertThat(lease.release().await())
                    .as("C2: a release after the loss")
                    .isFalse();
        }
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("C4, C13: running work and its caller learn of the loss at once, and the release follows the work")
    void keepsTheLockUntilRunningWorkEnds(End end) {
        Promise<LeaseLoss> lossSignal = Promise.promise();
        Promise<VertxLease> began = Promise.promise();
        Promise<String> work = Promise.promise();
        Deployed<String> worker = deploy(() -> locks.withLock(REQUEST, lease -> {
            lease.lost().onComplete(lossSignal);
            began.complete(lease);
            return work.future();
        }));
        VertxLease lease = began.future().await();

        Future<Void> ended = end.of(vertx, locks, worker.id);

        assertThat(lossSignal.future().await().reason()).isEqualTo(LeaseLoss.Reason.DISPOSED);
        assertThatThrownBy(worker.result::await)
                .isInstanceOfSatisfying(
                        LeaseLostException.class,
                        lost -> assertThat(lost.loss().reason()).isEqualTo(LeaseLoss.Reason.DISPOSED));
        assertThat(lease.isValid()).isFalse();
        assertThat(lease.remaining()).isZero();
        assertThat(shared.tryAcquire(REQUEST).block(PATIENCE)).isNull();
        assertThat(ended.isComplete()).isFalse();

        work.complete("done");
        ended.await();

        expectNothingLeft();
    }

    @Test
    @DisplayName(
            "C7, C13: closing the shared client fails the call and tells its work, and the release follows the work")
    void endsRunningWorkWhenTheSharedClientCloses() {
        Promise<VertxLease> began = Promise.promise();
        Promise<String> work = Promise.promise();
        Deployed<String> worker = deploy(() -> locks.withLock(REQUEST, lease -> {
            began.complete(lease);
            return work.future();
        }));
        VertxLease lease = began.future().await();

        shared.close().subscribe();

        assertThat(lease.isValid()).isFalse();
        assertThat(lease.lost().await().reason()).isEqualTo(LeaseLoss.Reason.DISPOSED);
        assertThatThrownBy(worker.result::await).isInstanceOf(LeaseLostException.class);
        assertThat(server.heldBy(NAME)).isPresent();

        work.complete("done");
        shared.close().block(PATIENCE);

        expectNothingLeft();
    }

    @Test
    @DisplayName("C13: a lease that expires while the store still has it keeps its lock until the work ends")
    void keepsAnExpiredLockUntilRunningWorkEnds() {
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        InMemoryLockBackend store = InMemoryLockBackend.create(VirtualTimeScheduler.create());
        VertxLockClient own = VertxLockClient.create(vertx, store, PATIENT.scheduler(time));
        Promise<Void> began = Promise.promise();
        Promise<String> work = Promise.promise();
        Deployed<String> worker = deploy(() -> own.withLock(REQUEST.withoutRenewal(), lease -> {
            began.complete();
            return work.future();
        }));
        began.future().await();

        time.advanceTimeBy(Duration.ofHours(1));

        assertThatThrownBy(worker.result::await)
                .isInstanceOfSatisfying(
                        LeaseLostException.class,
                        lost -> assertThat(lost.loss().reason()).isEqualTo(LeaseLoss.Reason.EXPIRED));
        assertThat(store.heldBy(NAME)).isPresent();

        work.complete("done");
        waitUntil(() -> store.heldBy(NAME).isEmpty());
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("C13: a lease for uncancellable work is lost at once, and keeps its lock until its release")
    void keepsALeaseForUncancellableWorkUntilItsRelease(End end) {
        Deployed<VertxLease> holder = deploy(() -> locks.acquire(REQUEST.uncancellableWork()));
        VertxLease lease = holder.result.await();

        Future<Void> ended = end.of(vertx, locks, holder.id);

        assertThat(lease.lost().await().reason()).isEqualTo(LeaseLoss.Reason.DISPOSED);
        assertThat(shared.tryAcquire(REQUEST).block(PATIENCE)).isNull();
        assertThat(ended.isComplete()).isFalse();

        lease.release();
        ended.await();

        expectNothingLeft();
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("C13: work that outlasts the dispose timeout keeps its lock until the lease expires")
    void leavesTheLeaseOfEndlessWorkToExpire(End end) {
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        InMemoryLockBackend store = InMemoryLockBackend.create(time);
        VertxLockClient own = VertxLockClient.create(
                vertx, store, LockClientOptions.defaults().scheduler(time).disposeTimeout(Duration.ofMillis(1)));
        Promise<Void> began = Promise.promise();
        Deployed<Optional<String>> worker = deploy(() -> own.tryWithLock(REQUEST, lease -> {
            began.complete();
            return Promise.<String>promise().future();
        }));
        began.future().await();

        Future<Void> ended = end.of(vertx, own, worker.id);
        waitUntil(() -> {
            time.advanceTimeBy(Duration.ofMillis(1));
            return ended.isComplete();
        });

        time.advanceTimeBy(Duration.ofMinutes(50));
        assertThat(store.heldBy(NAME)).isPresent();
        time.advanceTimeBy(Duration.ofMinutes(11));
        waitUntil(() -> store.heldBy(NAME).isEmpty());
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("C7, G8: leases are released and waiters are removed, even if their listeners throw")
    void releasesEverythingEvenIfListenersThrow(End end) {
        Deployed<VertxLease> holder = deploy(() -> locks.acquire(REQUEST).onSuccess(lease -> {
            lease.lost().onComplete(loss -> fail());
            locks.acquire(REQUEST).onComplete(refused -> fail());
            locks.acquire(REQUEST.name("next")).onSuccess(next -> next.lost().onComplete(loss -> fail()));
        }));
        holder.result.await();
        network.whenCalled(LockOperation.ENQUEUE, 3).block(PATIENCE);

        end.of(vertx, locks, holder.id).otherwiseEmpty().await();

        shared.close().block(PATIENCE); // a lock that went to the waiter meanwhile is released a moment later
        expectNothingLeft();
        assertThat(server.heldBy("next")).isEmpty();
    }

    private static void fail() {
        throw new NoClassDefFoundError("thrown by a listener of the test");
    }

    @Test
    @DisplayName("a released lock does not go to a waiter of the same verticle")
    void grantsNoLockToAWaiterOfTheSameVerticle() {
        Deployed<List<Future<VertxLease>>> crowd = deploy(() -> {
            List<Future<VertxLease>> all =
                    Stream.generate(() -> locks.acquire(REQUEST)).limit(20).toList();
            return all.get(0).map(all);
        });
        List<Future<VertxLease>> all = crowd.result.await();

        vertx.undeploy(crowd.id).await();

        assertThat(all.subList(1, 20))
                .allSatisfy(
                        waiter -> assertThatThrownBy(waiter::await).isInstanceOf(LockClientDisposedException.class));
        shared.close().block(PATIENCE);
        expectNothingLeft();
    }

    @Test
    @DisplayName("the leases of other verticles stay valid")
    void keepsTheLeasesOfOtherVerticles() {
        Deployed<VertxLease> ends = deploy(() -> locks.acquire(LockRequest.of("other")));
        Deployed<VertxLease> stays = deploy(() -> locks.acquire(REQUEST));
        ends.result.await();
        VertxLease lease = stays.result.await();

        vertx.undeploy(ends.id).await();

        assertThat(lease.isValid()).isTrue();
        assertThat(lease.release().await()).isTrue();
        assertThat(locks.acquire(REQUEST).compose(VertxLease::release).await()).isTrue();
    }

    @Test
    @DisplayName("an undeploy waits for a silent server at most for the dispose timeout")
    void waitsAtMostForTheDisposeTimeout() {
        VirtualTimeScheduler replies = VirtualTimeScheduler.create();
        FaultyLockBackend slow = FaultyLockBackend.around(server, replies);
        Deployed<VertxLease> patient = deployWith(slow, Duration.ofHours(1), "patient");
        Deployed<VertxLease> hasty = deployWith(slow, Duration.ofMillis(1), "hasty");
        slow.always(LockOperation.RELEASE, LockFault.delayReply(Duration.ofSeconds(1)));

        Future<Void> waits = vertx.undeploy(patient.id);
        vertx.undeploy(hasty.id).await();

        assertThat(waits.isComplete()).isFalse();
        slow.whenCalled(LockOperation.RELEASE, 2).block(PATIENCE);
        // A call is counted before its reply is scheduled, so a single advance could come too early.
        Mono.delay(Duration.ofMillis(1))
                .doOnNext(tick -> replies.advanceTimeBy(Duration.ofSeconds(1)))
                .repeat(() -> !waits.isComplete())
                .blockLast(PATIENCE);
        waits.await();
    }

    private Deployed<VertxLease> deployWith(LockBackend backend, Duration disposeTimeout, String name) {
        VertxLockClient own = VertxLockClient.create(
                vertx, backend, LockClientOptions.defaults().disposeTimeout(disposeTimeout));
        Deployed<VertxLease> holder =
                deploy(() -> own.acquire(REQUEST.name(name).waitTime(Duration.ofHours(1))));
        holder.result.await();
        return holder;
    }

    @Test
    @DisplayName("C7: a client closes with the verticle that created it, and disposes its own lock client")
    void closesAClientWithTheVerticleThatCreatedIt() throws InterruptedException {
        Set<Thread> others = timers();
        Promise<VertxLockClient> created = Promise.promise();
        String id = vertx.deployVerticle(new AbstractVerticle() {
                    @Override
                    public void start(Promise<Void> started) {
                        VertxLockClient own = VertxLockClient.create(vertx, network, PATIENT);
                        own.acquire(REQUEST).<Void>mapEmpty().onComplete(started);
                        created.complete(own);
                    }
                })
                .await();
        VertxLockClient own = created.future().await();
        Set<Thread> ownTimers = timers();
        ownTimers.removeAll(others);
        assertThat(ownTimers).isNotEmpty();

        vertx.undeploy(id).await();

        expectNothingLeft();
        assertRefused(own);
        own.close().await();
        for (Thread timer : ownTimers) {
            timer.join(PATIENCE.toMillis());
            assertThat(timer.isAlive()).as("%s is alive", timer).isFalse();
        }
    }

    private static Set<Thread> timers() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("reactive-lock"))
                .collect(Collectors.toSet());
    }

    @Test
    @DisplayName("a client connects, and pings its backend")
    void connectsAndPings() {
        locks.connect().await();
        locks.ping(Duration.ofMinutes(1)).await();

        assertThatThrownBy(() -> locks.ping(Duration.ZERO)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    @DisplayName("calls on a closed client or a closed Vertx return a failed future")
    void failsCallsAfterAClose() {
        VertxLockClient closed = VertxLockClient.create(vertx, shared);
        closed.close().await();
        assertRefused(closed);

        vertx.close().await();
        assertRefused(locks);
        assertRefused(VertxLockClient.create(vertx, shared));
        assertThat(network.calls(LockOperation.ENQUEUE)).isZero();
    }

    private static void assertRefused(VertxLockClient client) {
        List<Function<VertxLockClient, Future<?>>> calls = List.of(
                locks -> locks.acquire(REQUEST),
                locks -> locks.tryAcquire(REQUEST),
                locks -> locks.withLock(REQUEST, lease -> Future.succeededFuture()));
        assertThat(calls)
                .allSatisfy(call -> assertThatThrownBy(() -> call.apply(client).await())
                        .isInstanceOf(LockClientDisposedException.class));
    }
}
