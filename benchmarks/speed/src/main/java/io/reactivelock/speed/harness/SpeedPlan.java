package io.reactivelock.speed.harness;

import io.reactivelock.speed.subject.Subject;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The duration, size and subjects of a run.
 *
 * @param title the name shown in the report
 * @param peers the subjects to measure in addition to the ones that the ratios need
 * @param rounds the number of rounds, of which the median counts
 * @param warmUp the unit in which a {@link Workload} states its warm-up
 * @param turns how many turns each subject has in a round, and in the warm-up
 * @param turn the shortest duration of a turn, which is one JMH iteration
 * @param handOffs how many hand-offs in Redis are timed for each subject in a start
 * @param leases how many leases are held at a time
 * @param heldLeaseTime the lease time of the held leases
 * @param cancels how many acquires are cancelled
 * @param cancelledLeaseTime the lease time of the cancelled acquires
 * @param sale the size of the sales
 */
public record SpeedPlan(
        String title,
        List<Subject> peers,
        int rounds,
        Duration warmUp,
        int turns,
        Duration turn,
        int handOffs,
        int leases,
        Duration heldLeaseTime,
        int cancels,
        Duration cancelledLeaseTime,
        SalePlan sale) {
    private static final List<Subject> ALL_PEERS =
            List.of(Subject.REDISSON, Subject.REDISSON_FAIR, Subject.SPRING_INTEGRATION, Subject.SHEDLOCK);

    /** The quick run, which finishes within five minutes on two cores. Redisson is its only peer. */
    public static final SpeedPlan QUICK = new SpeedPlan(
            "quick",
            List.of(Subject.REDISSON),
            1,
            Duration.ofMillis(1_500),
            8,
            Duration.ofMillis(200),
            2_000,
            10_000,
            Duration.ofSeconds(9),
            10_000,
            Duration.ofSeconds(2),
            new SalePlan(1, Duration.ofMinutes(1), 4));

    /** The full run, which finishes within two hours on two cores. Redisson is its only peer. */
    public static final SpeedPlan FULL = new SpeedPlan(
            "full",
            List.of(Subject.REDISSON),
            3,
            Duration.ofSeconds(4),
            6,
            Duration.ofMillis(200),
            2_000,
            100_000,
            Subject.LEASE_TIME,
            100_000,
            Duration.ofSeconds(2),
            new SalePlan(3, Duration.ofMinutes(3), 8));

    /** Copies the list of peers. */
    public SpeedPlan {
        peers = List.copyOf(peers);
    }

    /** Returns this plan with all peers. */
    public SpeedPlan withAllPeers() {
        return with(title + ", all peers", ALL_PEERS, sale);
    }

    /** Returns this plan with another size of the sales. */
    public SpeedPlan withSale(SalePlan other) {
        return with(title, peers, other);
    }

    private SpeedPlan with(String newTitle, List<Subject> newPeers, SalePlan newSale) {
        return new SpeedPlan(
                newTitle,
                newPeers,
                rounds,
                warmUp,
                turns,
                turn,
                handOffs,
                leases,
                heldLeaseTime,
                cancels,
                cancelledLeaseTime,
                newSale);
    }

    /** Returns whether the plan has all peers. */
    public boolean hasAllPeers() {
        return peers.containsAll(ALL_PEERS);
    }

    /**
     * Returns the subjects that this plan measures.
     *
     * @param needed the subjects that the ratios need
     * @param further the other subjects that support the benchmark
     * @return the needed subjects, followed by the further subjects that are peers of this plan
     */
    public List<Subject> subjects(List<Subject> needed, List<Subject> further) {
        return Stream.concat(needed.stream(), further.stream().filter(peers::contains))
                .toList();
    }
}
