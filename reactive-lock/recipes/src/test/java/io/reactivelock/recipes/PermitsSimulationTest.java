package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Simulates permits, readers and writers in virtual time, with the faults of {@link ElectionSimulationTest}. */
@DisplayName("Simulated permits")
@Tag("nightly")
class PermitsSimulationTest {
    private static final LockRequest TERMS = LockRequest.of("a").leaseTime(Duration.ofSeconds(3));
    private static final int LIMIT = 4;
    private static final Duration STEP = Duration.ofMillis(50);
    private static final int STEPS = 1_200;

    /** Counts the stale holders' writes that the store has refused, over all runs with pauses. */
    private static final AtomicInteger STALE = new AtomicInteger();

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend server = InMemoryLockBackend.create(time);
    private final List<SimulatedProcess> processes =
            Stream.generate(() -> new SimulatedProcess(server, time)).limit(3).toList();
    private final FencedStore store = new FencedStore();
    private int taken;
    private int finished;

    @AfterAll
    static void someStaleWritesWereRefused() {
        assertThat(STALE).hasPositiveValue();
    }

    /** Acquires permits in a loop, and counts the permits in use. */
    private void use(SimulatedProcess process, Random random) {
        Flux.defer(() -> {
                    int count = 1 + random.nextInt(LIMIT);
                    return process.locks.withLockMany(
                            TERMS.permits(count, LIMIT),
                            lease -> Mono.delay(Duration.ofMillis(random.nextInt(1_000)), process.threads)
                                    .doOnSubscribe(begun -> taken += count)
                                    .doOnNext(done -> finished++)
                                    .doFinally(end -> taken -= count));
                })
                .delaySubscription(Duration.ofMillis(10), process.threads)
                .retry()
                .repeat()
                .subscribe();
    }

    /** Writes in a loop under the write lock. The store refuses stale writes. */
    private void write(SimulatedProcess process, Random random) {
        Flux.defer(() -> process.locks.withLockMany(
                        ReadWriteLock.of(TERMS).write(),
                        lease -> writes(process, lease).take(1 + random.nextInt(10))))
                .delaySubscription(Duration.ofMillis(10), process.threads)
                .retry()
                .repeat()
                .subscribe();
    }

    private Flux<Long> writes(SimulatedProcess process, Lease lease) {
        return Mono.delay(Duration.ofMillis(100), process.threads)
                .repeat()
                .concatMap(tick ->
                        store.write(lease.token()) ? Mono.just(tick) : Mono.error(new IllegalStateException("stale")));
    }

    private void heal() {
        processes.forEach(SimulatedProcess::heal);
        time.advanceTimeBy(Duration.ofSeconds(15));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20})
    @DisplayName("I8: never exceed their limit and are never lost, despite faults in requests and replies")
    void neverExceedTheLimit(long seed) {
        Random random = new Random(seed);
        processes.forEach(process -> IntStream.range(0, 3).forEach(i -> use(process, random)));
        for (int i = 0; i < STEPS; i++) {
            if (random.nextInt(10) == 0) {
                processes.get(random.nextInt(3)).disturb(random);
            }
            time.advanceTimeBy(STEP);
            assertThat(taken).isLessThanOrEqualTo(LIMIT);
        }
        heal();
        int before = finished;
        time.advanceTimeBy(Duration.ofSeconds(5));
        assertThat(finished - before).isGreaterThan(5);

        processes.forEach(process -> process.locks.close().subscribe());
        time.advanceTimeBy(Duration.ofSeconds(1));
        AcquireCommand all =
                new AcquireCommand("a", new Holder(1, seed), Duration.ofSeconds(1), 0, 1, new Permits(LIMIT, LIMIT));
        assertThat(server.permits().orElseThrow().tryAcquire(all).block()).isInstanceOf(AttemptResult.Granted.class);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20})
    @DisplayName("I10, D3: no two writers write under one token, despite pauses and data loss")
    void noTwoWritersWriteUnderOneToken(long seed) {
        Random random = new Random(seed);
        processes.forEach(process -> write(process, random));
        for (int i = 0; i < STEPS; i++) {
            processes.forEach(process -> process.pauseOrResumeAtRandom(random));
            if (random.nextInt(10) == 0) {
                processes.get(random.nextInt(3)).disturb(random);
            }
            if (random.nextInt(300) == 0) {
                server.forget();
            }
            time.advanceTimeBy(STEP);
        }
        heal();
        int before = store.accepted.size();
        time.advanceTimeBy(Duration.ofSeconds(5));
        assertThat(store.accepted.size()).isGreaterThan(before);
        STALE.addAndGet(store.refused);
        assertThat(store.accepted).isSortedAccordingTo((one, other) -> Long.compare(one.value(), other.value()));
        assertThat(store.accepted.stream().distinct().map(FencingToken::value)).doesNotHaveDuplicates();
    }
}
