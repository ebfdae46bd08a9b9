package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;

/** The rules for holding several locks at once, on any backend. */
interface MultiLockContract extends RecipeContract {
    private static MultiLock locks(RecipeScene scene, String... names) {
        return MultiLock.of(List.of(names).stream().map(scene::name).toList()).terms(scene.request("any"));
    }

    @Test
    @DisplayName("I5: the work holds all locks with their tokens, and all are free afterwards")
    default void holdsAllLocksDuringTheWork() {
        try (RecipeScene scene = new RecipeScene(this)) {
            List<String> free = scene.await(locks(scene, "b", "a").withLocks(scene.first, held -> {
                assertThat(held.leases()).allMatch(Lease::isValid);
                assertThat(held.leases()).extracting(Lease::name).isSorted();
                assertThat(held.tokens()).containsOnlyKeys(scene.name("a"), scene.name("b"));
                return Flux.just("a", "b")
                        .filterWhen(name ->
                                scene.second.tryAcquire(scene.request(name)).hasElement())
                        .collectList()
                        .contextWrite(ofWork -> Context.empty()); // acts as another caller
            }));
            assertThat(free).isEmpty();
            scene.awaitFree("a");
            scene.awaitFree("b");
        }
    }

    @Test
    @DisplayName("I5: no lock is kept if one cannot be acquired by the shared deadline")
    default void keepsNoLockIfOneTimesOut() {
        try (RecipeScene scene = new RecipeScene(this)) {
            scene.await(scene.second.acquire(scene.request("b")));
            assertTimesOutAtTheHeldLock(scene, leaseTime());
        }
    }

    /** A server that has not replied by the deadline causes another error (A4), so the test then waits longer. */
    private static void assertTimesOutAtTheHeldLock(RecipeScene scene, Duration waitTime) {
        AtomicBoolean worked = new AtomicBoolean();
        long start = scene.time.nanos();
        Throwable end = catchThrowable(() -> scene.await(locks(scene, "a", "b", "c")
                .terms(scene.request("any").waitTime(waitTime))
                .withLocks(scene.first, held -> Mono.fromSupplier(() -> worked.getAndSet(true)))));
        assertThat(scene.time.nanos() - start).isGreaterThan(waitTime.toNanos() * 9 / 10);
        assertThat(worked).isFalse();
        scene.awaitFree("a");
        scene.awaitFree("c");
        if (end instanceof LockBackendException unanswered && unanswered.isOutcomeUnknown()) {
            assertTimesOutAtTheHeldLock(scene, waitTime.multipliedBy(2));
        } else {
            assertThat(end)
                    .isInstanceOfSatisfying(
                            LockTimeoutException.class,
                            e -> assertThat(e.lockName()).isEqualTo(scene.name("b")));
        }
    }

    @Test
    @DisplayName("I5, B7: the loss of one lock cancels the work and releases the others")
    default void oneLossCancelsTheWorkAndReleasesTheOtherLocks() {
        try (RecipeScene scene = new RecipeScene(this)) {
            LockRequest renewed = scene.request("any").renewalInterval(Duration.ofMillis(300));
            AtomicInteger signals = new AtomicInteger();
            Sinks.One<Lease> started = Sinks.one();
            Mono<Object> work = locks(scene, "a", "b")
                    .terms(renewed)
                    .withLocks(scene.first, held -> {
                        held.leases().get(0).lost().subscribe(loss -> signals.incrementAndGet());
                        started.tryEmitValue(held.leases().get(0));
                        return Mono.never();
                    })
                    .cache();
            work.subscribe(value -> {}, e -> {});
            scene.takeAway(scene.await(started.asMono()));
            assertThatThrownBy(() -> scene.await(work)).isInstanceOf(LeaseLostException.class);
            scene.until(() -> Mono.fromSupplier(signals::get), losses -> losses == 1);
            scene.awaitFree("a");
            scene.awaitFree("b");
        }
    }

    @Test
    @DisplayName("I5: random sets of names from three clients exclude each other and never deadlock")
    default void neverDeadlocks() {
        try (RecipeScene scene = new RecipeScene(this)) {
            List<LockClient> clients = List.of(scene.first, scene.second, scene.another());
            Map<String, AtomicInteger> inside = new ConcurrentHashMap<>();
            AtomicInteger overlaps = new AtomicInteger();
            scene.awaitEnd(Flux.range(0, cancels() / 2)
                    .flatMap(
                            i -> {
                                String[] names = IntStream.range(0, 6)
                                        .filter(name ->
                                                ThreadLocalRandom.current().nextInt(3) == 0 || name == i % 6)
                                        .mapToObj(String::valueOf)
                                        .toArray(String[]::new);
                                return locks(scene, names)
                                        .withLocks(
                                                clients.get(i % 3),
                                                held -> Mono.fromRunnable(() -> {
                                                    held.leases().forEach(lease -> enter(inside, lease, overlaps));
                                                    held.leases()
                                                            .forEach(lease -> count(inside, lease)
                                                                    .decrementAndGet());
                                                }));
                            },
                            12)
                    .then());
            assertThat(overlaps).hasValue(0);
        }
    }

    private static void enter(Map<String, AtomicInteger> inside, Lease lease, AtomicInteger overlaps) {
        if (count(inside, lease).incrementAndGet() > 1) {
            overlaps.incrementAndGet();
        }
    }

    private static AtomicInteger count(Map<String, AtomicInteger> inside, Lease lease) {
        return inside.computeIfAbsent(lease.name(), first -> new AtomicInteger());
    }

    @Test
    @DisplayName("I4, A3: a cancel at any moment leaves none of the locks")
    default void aCancelLeavesNoneOfTheLocks() {
        try (RecipeScene scene = new RecipeScene(this)) {
            AtomicInteger turn = new AtomicInteger();
            scene.cancelAtAnyMoment(cancels(), () -> {
                int i = turn.incrementAndGet();
                return locks(scene, "a" + i % 8, "b" + i % 5, "c")
                        .withLocks(i % 2 == 0 ? scene.first : scene.second, held -> Mono.never())
                        .flux();
            });
            for (int i = 0; i < 8; i++) {
                scene.awaitFree("a" + i);
                scene.awaitFree("b" + i % 5);
            }
            scene.awaitFree("c");
        }
    }
}
