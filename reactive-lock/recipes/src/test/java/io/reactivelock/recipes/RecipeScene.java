package io.reactivelock.recipes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ContractTime;
import io.reactivelock.testkit.FaultyLockBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Several clients of one server. The first is behind a network that a test can disturb. */
final class RecipeScene implements AutoCloseable {
    private static final Duration LONG = Duration.ofMinutes(5);

    final ContractTime time;
    final FaultyLockBackend network;
    final LockClient first;
    final LockClient second;
    private final RecipeContract source;
    private final LockBackend observer;
    private final String test = UUID.randomUUID().toString();
    private final List<LockClient> clients = new ArrayList<>();

    RecipeScene(RecipeContract source) {
        this.source = source;
        time = source.time();
        observer = source.backend();
        network = FaultyLockBackend.around(source.backend(), time.scheduler());
        first = open(network);
        second = another();
        awaitEnd(Mono.when(first.connect(), second.connect()));
    }

    LockClient another() {
        return open(source.backend());
    }

    /** Returns a client whose waiters rely on signals, so they keep their places even if the machine stalls. */
    LockClient patient() {
        return open(source.backend(), Duration.ofMinutes(1));
    }

    private LockClient open(LockBackend backend) {
        return open(backend, Duration.ofMillis(50));
    }

    private LockClient open(LockBackend backend, Duration longestBackOff) {
        LockClient client = LockClient.create(backend, time.options().backOff(Duration.ofMillis(5), longestBackOff));
        clients.add(client);
        return client;
    }

    /** Returns a lock name that only this test uses. */
    String name(String name) {
        return test + ":" + name;
    }

    /** Returns a request for a lease that outlasts the test. */
    LockRequest request(String name) {
        return LockRequest.of(name(name)).leaseTime(LONG).waitTime(LONG);
    }

    <T> T await(Mono<T> value) {
        return time.await(value);
    }

    void awaitEnd(Mono<?> value) {
        time.await(value.then(Mono.just(true)));
    }

    /** Polls until a value matches. */
    <T> T until(Supplier<Mono<T>> ask, Predicate<T> fits) {
        return await(Mono.defer(ask)
                .filter(fits)
                .repeatWhenEmpty(asked -> asked.delayElements(Duration.ofMillis(5), time.scheduler())));
    }

    /** Takes a lock away from its holder. */
    void takeAway(Lease lease) {
        assertThat(await(observer.release(lease.name(), lease.backendHolder()))).isTrue();
    }

    /** Takes permits away from their holder. */
    void takeAwayPermits(Lease lease) {
        assertThat(await(permits().release(lease.name(), lease.backendHolder())))
                .isTrue();
    }

    /** Waits until the lock is free. Its lease outlasts the wait, so this proves a release. */
    void awaitFree(String name) {
        awaitFree(observer, name, Permits.LOCK);
    }

    /** Waits until all permits of a name are free. */
    void awaitAllPermits(String name, int limit) {
        awaitFree(permits(), name, new Permits(limit, limit));
    }

    private LockBackend permits() {
        return observer.permits().orElseThrow();
    }

    private void awaitFree(LockBackend backend, String name, Permits all) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        Holder holder = new Holder(random.nextLong(), random.nextLong());
        AcquireCommand command = new AcquireCommand(name(name), holder, LONG, 0, 1, all);
        until(() -> backend.tryAcquire(command), AttemptResult.Granted.class::isInstance);
        assertThat(await(backend.release(name(name), holder))).isTrue();
    }

    /** Subscribes many times, and cancels each subscription at a random moment. */
    void cancelAtAnyMoment(int times, Supplier<Flux<?>> recipe) {
        Flux.range(0, times)
                .flatMap(
                        i -> Mono.<Void>create(done -> {
                            Disposable running = recipe.get().subscribe(value -> {}, done::error);
                            Schedulers.parallel()
                                    .schedule(
                                            () -> {
                                                running.dispose();
                                                done.success();
                                            },
                                            ThreadLocalRandom.current().nextInt(5_000),
                                            TimeUnit.MICROSECONDS);
                        }),
                        32)
                .blockLast(PATIENCE);
    }

    @Override
    public void close() {
        network.heal();
        clients.forEach(client -> awaitEnd(client.close()));
        awaitEnd(observer.close());
    }
}
