package io.reactivelock.testkit;

import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testkit.Simulation.FaultMix;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/**
 * Runs one history per seed. {@code -Dreactivelock.seeds=1000000} runs more of them, and
 * {@code -Dreactivelock.seed=4711} runs one and prints its timeline. Each count that must be zero has a control that
 * must not be.
 */
@Tag("long")
class SimulationTest {
    private static final long SEEDS = Long.getLong("reactivelock.seeds", 1_000);
    private static final long CONTROL_SEEDS = 1_000;
    private static final long TRAFFIC_SEEDS = 200;
    /**
     * One control fails in only about one history of 300. The search is sequential, because each part of a parallel one
     * goes on until its own first failure.
     */
    private static final long SEEDS_OF_A_RARE_CONTROL = 20_000;

    private static Simulation run(long seed, Guarding guarding, boolean withTimeline) {
        return new Simulation(seed, seed % 2 == 0 ? FaultMix.CALM : FaultMix.ROUGH, guarding, withTimeline).run();
    }

    @Test
    @Timeout(value = 3, unit = TimeUnit.HOURS) // enough for a million seeds
    @DisplayName(
            "A1-A5, B1-B7, B10-B13, B16, C1, C4, D1, D3, D4, E1-E3, E13, F1, F6, F9, F10: no history loses an update, breaks"
                    + " exclusion, or leaves anything behind")
    void noHistoryViolatesARule() {
        Long only = Long.getLong("reactivelock.seed");
        if (only != null) {
            Simulation replay = run(only, Guarding.FENCED, true);
            System.out.println(replay.timeline);
            assertThat(replay.violations).isEmpty();
            return;
        }
        LongAdder grants = new LongAdder();
        LongAdder handedOn = new LongAdder();
        LongAdder writes = new LongAdder();
        LongAdder stale = new LongAdder();
        LongAdder cancels = new LongAdder();
        LongAdder faults = new LongAdder();
        LongAdder errors = new LongAdder();
        List<Long> broken = LongStream.range(0, SEEDS)
                .parallel()
                .filter(seed -> {
                    Simulation history = run(seed, Guarding.FENCED, false);
                    grants.add(history.grants);
                    handedOn.add(history.handedOn);
                    writes.add(history.writes());
                    stale.add(history.staleWrites);
                    cancels.add(history.cancels);
                    faults.add(history.faults);
                    errors.add(history.errors);
                    return !history.violations.isEmpty();
                })
                .boxed()
                .toList();
        System.out.println(SEEDS + " histories: " + grants + " grants, of which " + handedOn
                + " inside a client, " + writes + " writes, " + stale + " stale writes refused, " + cancels
                + " cancels, "
                + faults + " faults, " + errors + " errors of foreign code");
        assertThat(broken).as(() -> explain(broken.get(0))).isEmpty();
        assertThat(grants.sum()).isGreaterThan(SEEDS * 5);
        assertThat(handedOn.sum()).isGreaterThan(SEEDS / 10);
        assertThat(writes.sum()).isGreaterThan(SEEDS * 5);
        assertThat(stale.sum()).isGreaterThan(SEEDS / 10);
        assertThat(errors.sum()).isGreaterThan(SEEDS / 10);
    }

    private static String explain(long seed) {
        Simulation replay = run(seed, Guarding.FENCED, true);
        return replay.timeline + "\nSeed " + seed + ": " + replay.violations
                + "\nAgain: ./mvnw verify -pl reactive-lock/testkit -am -Dtest=SimulationTest -Dsurefire.failIfNoSpecifiedTests=false"
                + " -Dreactivelock.seed=" + seed;
    }

    @Test
    @DisplayName("a seed reproduces its history")
    void aSeedReproducesItsHistory() {
        LongStream.range(0, 50)
                .forEach(seed -> assertThat(
                                run(seed, Guarding.FENCED, true).timeline.lines())
                        .isEqualTo(run(seed, Guarding.FENCED, true).timeline.lines())
                        .hasSizeGreaterThan(10));
    }

    @Test
    @DisplayName("a finished history is garbage collected, so that a long run fits into the heap")
    void aFinishedHistoryIsGarbageCollected() {
        List<WeakReference<Simulation>> histories = LongStream.range(0, 50)
                .mapToObj(seed -> new WeakReference<>(run(seed, Guarding.FENCED, false)))
                .toList();

        waitUntil("all histories are collected", () -> {
            System.gc();
            run(0, Guarding.FENCED, false); // a nested call removes the collected tokens from their weak table
            return histories.stream().allMatch(history -> history.refersTo(null));
        });
    }

    @ParameterizedTest
    @EnumSource(mode = Mode.EXCLUDE, names = "FENCED")
    @DisplayName("E1-E3, control: updates are lost without the guard, or with only a part of it")
    void losesUpdatesWithoutTheFullGuard(Guarding guarding) {
        OptionalLong broken = LongStream.range(0, SEEDS_OF_A_RARE_CONTROL)
                .filter(seed -> run(seed, guarding, false).violations.stream()
                        .anyMatch(violation -> violation.startsWith("lost update")))
                .findFirst();
        System.out.println(guarding + ": updates are lost, as with seed " + broken);
        assertThat(broken).isPresent();
    }

    @Test
    @DisplayName("B1, B16, D3, control: with clock faults and data loss, two leases of one lock overlap")
    void leasesOverlapWithClockFaultsAndDataLoss() {
        assertThat(LongStream.range(0, CONTROL_SEEDS)
                        .filter(seed -> new Simulation(seed, FaultMix.ROUGH, Guarding.FENCED, false).run().overlaps > 0)
                        .findFirst())
                .isPresent();
    }

    @Test
    @DisplayName(
            "B8: other traffic on the connection loses no lease; in the control, where renewals wait behind it, some are lost")
    void keepsLeasesBehindTraffic() {
        List<Long> broken = LongStream.range(0, TRAFFIC_SEEDS)
                .parallel()
                .filter(seed -> {
                    Simulation history = new Simulation(seed, FaultMix.TRAFFIC, Guarding.FENCED, false).run();
                    return history.losses > 0 || !history.violations.isEmpty();
                })
                .boxed()
                .toList();
        assertThat(broken)
                .as(() -> {
                    Simulation replay = new Simulation(broken.get(0), FaultMix.TRAFFIC, Guarding.FENCED, true).run();
                    return replay.timeline + "\nSeed " + broken.get(0) + ": " + replay.violations;
                })
                .isEmpty();
        assertThat(LongStream.range(0, TRAFFIC_SEEDS)
                        .filter(seed ->
                                new Simulation(seed, FaultMix.ONE_CONNECTION, Guarding.FENCED, false).run().losses > 0)
                        .findFirst())
                .isPresent();
    }

    @Test
    @DisplayName("B4, B7: leases never overlap if the end of a session is signalled; in the control, without "
            + "the signal, some do")
    void leasesNeverOverlapIfASessionsEndIsSignalled() {
        List<Long> broken = LongStream.range(0, CONTROL_SEEDS)
                .parallel()
                .filter(seed -> !new Simulation(seed, FaultMix.SESSIONS, Guarding.FENCED, false)
                        .run()
                        .violations
                        .isEmpty())
                .boxed()
                .toList();
        assertThat(broken)
                .as(() -> {
                    Simulation replay = new Simulation(broken.get(0), FaultMix.SESSIONS, Guarding.FENCED, true).run();
                    return replay.timeline + "\nSeed " + broken.get(0) + ": " + replay.violations;
                })
                .isEmpty();
        assertThat(LongStream.range(0, CONTROL_SEEDS)
                        .filter(seed ->
                                new Simulation(seed, FaultMix.SILENT_SESSIONS, Guarding.FENCED, false).run().overlaps
                                        > 0)
                        .findFirst())
                .isPresent();
    }
}
