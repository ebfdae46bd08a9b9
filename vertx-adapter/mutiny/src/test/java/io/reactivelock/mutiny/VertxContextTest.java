package io.reactivelock.mutiny;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.helpers.test.AssertSubscriber;
import io.smallrye.mutiny.helpers.test.UniAssertSubscriber;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.spi.context.storage.ContextLocal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Calls from a Vert.x context. Each call first waits for the lock, so that its grant arrives on another thread. */
class VertxContextTest {
    private static final LockRequest REQUEST =
            LockRequest.of("lock").waitTime(PATIENCE).leaseTime(PATIENCE);

    private static final ContextLocal<Object> OF_QUARKUS = ContextLocal.registerLocal(Object.class);

    private final Vertx vertx = Vertx.vertx();
    private final Context request = ((ContextInternal) vertx.getOrCreateContext()).duplicate();
    private final InMemoryLockBackend server = InMemoryLockBackend.create();
    private final MutinyLockClient locks = MutinyLockClient.create(server);
    private final MutinyLease holder = await(locks.acquire(REQUEST));
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> working = new CompletableFuture<>();

    @AfterEach
    void close() {
        await(locks.close());
        await(Uni.createFrom().completionStage(vertx.close().toCompletionStage()));
    }

    @Test
    void callsSubscribesAndEmitsOnTheContext() {
        Uni<String> elsewhere = Uni.createFrom().item("done").emitOn(task -> new Thread(task).start());

        afterTheHolder(locks.withLock(REQUEST, lease -> {
                            note("call");
                            return elsewhere.onSubscription().invoke(() -> note("subscribe"));
                        })
                        .invoke(() -> note("item")))
                .awaitItem(PATIENCE)
                .assertItem("done");

        assertThat(events).containsExactly("call", "subscribe", "item");
    }

    /** Quarkus 4 keeps its marks in a slot of their own, as Hibernate Reactive 5 does with its sessions. */
    @ParameterizedTest
    @ValueSource(strings = {"hibernate.reactive.methodTransactional", "reactive.transaction.active"})
    void rejectsALockInsideATransactionalMethodOfQuarkus(String mark) {
        Uni<Void> lock = locks.withLock(
                LockRequest.of("free").waitTime(PATIENCE),
                lease -> Uni.createFrom().voidItem());

        request.putLocal(OF_QUARKUS, Map.of(mark, true));
        on(request, () -> subscribe(lock))
                .awaitFailure(PATIENCE)
                .assertFailedWith(IllegalStateException.class, "would be released before the transaction");

        request.putLocal(OF_QUARKUS, Map.of());
        on(request, () -> subscribe(lock)).awaitItem(PATIENCE).assertCompleted();
    }

    @Test
    void aLostLeaseCancelsTheWorkOnTheContextBeforeTheFailure() {
        UniAssertSubscriber<Object> call = afterTheHolder(
                locks.withLock(REQUEST, lease -> endless()).onFailure().invoke(() -> note("failure")));
        await(Uni.createFrom().completionStage(working));

        server.endLease("lock");

        call.awaitFailure(PATIENCE).assertFailedWith(LeaseLostException.class);
        assertThat(events).containsExactly("cancel", "failure");
    }

    @Test
    void aCancelFromAnotherThreadEndsTheWorkBeforeTheRelease() {
        UniAssertSubscriber<Object> call = afterTheHolder(locks.withLock(REQUEST, lease -> endless()));
        await(Uni.createFrom().completionStage(working));
        CompletableFuture<Void> resume = pauseTheEventLoop();

        call.cancel();
        MutinyLease duringTheWork = await(locks.tryAcquire(REQUEST));
        resume.complete(null);

        assertThat(await(locks.acquire(REQUEST))).isNotNull();
        assertThat(duringTheWork).isNull();
        assertThat(events).containsExactly("cancel");
    }

    @Test
    void startsNoWorkOnALeaseThatWasLostOnItsWayToTheContext() { // B17
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        VirtualTimeScheduler timers = VirtualTimeScheduler.create();
        Scheduler paused = new Scheduler() {
            @Override
            public long now(TimeUnit unit) {
                return time.now(unit);
            }

            @Override
            public Disposable schedule(Runnable task) {
                return schedule(task, 1, TimeUnit.NANOSECONDS);
            }

            @Override
            public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
                return timers.schedule(task, delay, unit);
            }

            @Override
            public Worker createWorker() {
                return timers.createWorker();
            }
        };
        LockClient client = LockClient.create(
                InMemoryLockBackend.create(timers), LockClientOptions.defaults().scheduler(paused));
        Lease first = client.acquire(REQUEST).blockOptional(PATIENCE).orElseThrow();
        Uni<Boolean> work = MutinyLockClient.create(client)
                .withLock(REQUEST, lease -> Uni.createFrom().item(events.add("call")));
        UniAssertSubscriber<Boolean> call = on(request, () -> subscribe(work));
        CompletableFuture<Void> resume = pauseTheEventLoop();
        first.release().subscribe();
        timers.advanceTimeBy(Duration.ofMillis(1));

        time.advanceTimeBy(PATIENCE);
        resume.complete(null);
        on(request, () -> true);
        timers.advanceTimeBy(Duration.ofMillis(1));

        call.awaitFailure(PATIENCE).assertFailedWith(LeaseLostException.class);
        assertThat(events).isEmpty();
    }

    @Test
    void releasesALeaseThatWaitsForTheContextOfACancelledCall() {
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        InMemoryLockBackend quiet = InMemoryLockBackend.create(time);
        MutinyLockClient client = MutinyLockClient.create(
                LockClient.create(quiet, LockClientOptions.defaults().scheduler(time)));
        UniAssertSubscriber<MutinyLease> first =
                client.acquire(REQUEST).subscribe().withSubscriber(UniAssertSubscriber.create());
        time.advanceTime();
        UniAssertSubscriber<MutinyLease> call = on(request, () -> subscribe(client.acquire(REQUEST)));
        CompletableFuture<Void> resume = pauseTheEventLoop();
        subscribe(first.getItem().release());
        time.advanceTime();
        assertThat(quiet.heldBy("lock")).isPresent();

        call.cancel();
        resume.complete(null);
        on(request, () -> true);
        time.advanceTime();

        assertThat(quiet.heldBy("lock")).isEmpty();
        subscribe(client.close());
        time.advanceTime();
    }

    @Test
    void passesItemsAndDemandOnTheContext() {
        Multi<Integer> items = Multi.createFrom().range(0, 9).onRequest().invoke(count -> note("request " + count));
        AssertSubscriber<Integer> call = on(
                request,
                () -> locks.<Integer>withLockMany(REQUEST, lease -> items)
                        .invoke(item -> note("item " + item))
                        .subscribe()
                        .withSubscriber(AssertSubscriber.create(0)));
        await(holder.release());

        call.awaitNextItems(2, PATIENCE).cancel();

        assertThat(events).containsExactly("request 2", "item 0", "item 1");
    }

    @Test
    void aWorkerCanAwaitItsCall() {
        await(holder.release());
        Context worker = ((VertxInternal) vertx).createWorkerContext();

        String item = on(
                worker,
                () -> await(locks.withLock(
                        REQUEST, lease -> Uni.createFrom().item("done").emitOn(task -> new Thread(task).start()))));

        assertThat(item).isEqualTo("done");
    }

    @Test
    void anEventLoopCanAwaitItsCall() {
        await(holder.release());
        Uni<String> elsewhere = Uni.createFrom().item("done").emitOn(task -> new Thread(task).start());
        Uni<String> one = locks.withLock(REQUEST, lease -> elsewhere);
        Multi<String> many = locks.withLockMany(REQUEST, lease -> elsewhere.toMulti());

        assertThat(on(request, () -> await(one))).isEqualTo("done");
        assertThat(on(request, () -> one.await().asOptional().atMost(PATIENCE))).contains("done");
        assertThat(on(request, () -> many.subscribe().asStream().toList())).containsExactly("done");
    }

    private Uni<Object> endless() {
        working.complete(null);
        return Uni.createFrom().nothing().onCancellation().invoke(() -> note("cancel"));
    }

    private <T> UniAssertSubscriber<T> afterTheHolder(Uni<T> call) {
        UniAssertSubscriber<T> subscriber = on(request, () -> subscribe(call));
        await(holder.release());
        return subscriber;
    }

    private CompletableFuture<Void> pauseTheEventLoop() {
        CompletableFuture<Void> resume = new CompletableFuture<>();
        CompletableFuture<Void> paused = new CompletableFuture<>();
        request.runOnContext(nothing -> {
            paused.complete(null);
            resume.join();
        });
        await(Uni.createFrom().completionStage(paused));
        return resume;
    }

    private void note(String event) {
        events.add(request.equals(Vertx.currentContext()) ? event : event + " on " + Thread.currentThread());
    }

    private static <T> UniAssertSubscriber<T> subscribe(Uni<T> call) {
        return call.subscribe().withSubscriber(UniAssertSubscriber.create());
    }

    private static <T> T on(Context context, Supplier<T> task) {
        return await(
                Uni.createFrom().item(task).runSubscriptionOn(step -> context.runOnContext(nothing -> step.run())));
    }

    private static <T> T await(Uni<T> call) {
        return call.await().atMost(PATIENCE);
    }
}
