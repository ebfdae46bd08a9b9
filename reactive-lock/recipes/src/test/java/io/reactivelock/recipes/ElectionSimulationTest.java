package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/**
 * Simulates an election in virtual time, with lost and late replies, refusals, data loss and paused processes. Each
 * leader writes to a fenced store, so the accepted writes show the order of the terms.
 */
@DisplayName("A simulated election")
class ElectionSimulationTest {
    private static final Duration LEASE_TIME = Duration.ofSeconds(3);
    private static final Duration STEP = Duration.ofMillis(50);
    private static final int STEPS = 1_200;

    /** Counts the stale leaders' writes that the store has refused, over all runs with pauses. */
    private static final AtomicInteger STALE = new AtomicInteger();

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend server = InMemoryLockBackend.create(time);
    private final FencedStore store = new FencedStore();

    /** One candidate process. */
    private final class Instance {
        final SimulatedProcess process = new SimulatedProcess(server, time);
        int working;

        Instance(String name) {
            LeaderElection.create(process.locks, name)
                    .lead(LockRequest.of("a").leaseTime(LEASE_TIME), this::work)
                    .retry()
                    .subscribe();
        }

        private Flux<Long> work(Lease term) {
            return Mono.delay(Duration.ofMillis(100), process.threads)
                    .repeat()
                    .concatMap(tick -> store.write(term.token())
                            ? Mono.just(tick)
                            : Mono.error(new IllegalStateException("stale")))
                    .doOnSubscribe(begun -> working++)
                    .doFinally(end -> working--);
        }
    }

    @AfterAll
    static void someStaleWritesWereRefused() {
        assertThat(STALE).hasPositiveValue();
    }

    private List<Instance> instances() {
        return IntStream.range(0, 3)
                .mapToObj(i -> new Instance("instance-" + i))
                .toList();
    }

    /** Heals all faults, and asserts that one instance soon leads and that the store accepts its writes. */
    private void expectALeader(List<Instance> instances) {
        instances.forEach(instance -> instance.process.heal());
        time.advanceTimeBy(Duration.ofSeconds(15));
        int before = store.accepted.size();
        time.advanceTimeBy(Duration.ofSeconds(2));
        assertThat(store.accepted.size() - before).isGreaterThan(15);
        assertThat(instances.stream().mapToInt(it -> it.working).sum()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20})
    @DisplayName("I2: has one leader at a time, despite faults in requests and replies")
    void hasOneLeaderAtATime(long seed) {
        Random random = new Random(seed);
        List<Instance> instances = instances();
        for (int i = 0; i < STEPS; i++) {
            if (random.nextInt(10) == 0) {
                instances.get(random.nextInt(3)).process.disturb(random);
            }
            time.advanceTimeBy(STEP);
            assertThat(instances.stream().mapToInt(it -> it.working).sum()).isLessThanOrEqualTo(1);
        }
        expectALeader(instances);
        assertThat(store.refused).isZero();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20})
    @DisplayName("I2, D3: no two terms write under one token, despite pauses and data loss")
    void noTwoTermsWriteUnderOneToken(long seed) {
        Random random = new Random(seed);
        List<Instance> instances = instances();
        for (int i = 0; i < STEPS; i++) {
            instances.forEach(instance -> instance.process.pauseOrResumeAtRandom(random));
            if (random.nextInt(10) == 0) {
                instances.get(random.nextInt(3)).process.disturb(random);
            }
            if (random.nextInt(300) == 0) {
                server.forget();
            }
            time.advanceTimeBy(STEP);
        }
        expectALeader(instances);
        STALE.addAndGet(store.refused);
        assertThat(store.accepted).isSortedAccordingTo((one, other) -> Long.compare(one.value(), other.value()));
        assertThat(store.accepted.stream().distinct().map(FencingToken::value)).doesNotHaveDuplicates();
    }

    @Test
    @DisplayName("I2: has a new leader within 1.2 lease times after the leader dies")
    void replacesADeadLeader() {
        Instance dead = new Instance("dead");
        time.advanceTimeBy(Duration.ofMillis(4_321));
        new Instance("next");
        time.advanceTimeBy(Duration.ofMillis(777));
        dead.process.threads.pause();
        int before = store.accepted.size();
        time.advanceTimeBy(LEASE_TIME.multipliedBy(12).dividedBy(10));
        assertThat(store.accepted.size()).isGreaterThan(before);
        assertThat(server.heldBy("a")).isPresent();
    }
}
