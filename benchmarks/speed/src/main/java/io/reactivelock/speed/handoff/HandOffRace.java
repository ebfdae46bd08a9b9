package io.reactivelock.speed.handoff;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Ratios;
import io.reactivelock.speed.subject.MeasuredLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.HdrHistogram.Histogram;

/**
 * The {@link HandOffs} of several subjects. The subjects take turns, and each turn reverses their order. Each result is
 * the median of the rounds.
 */
public final class HandOffRace {
    private static final int TURNS = 10;
    private static final int WARM_UPS = 2;

    private final Map<Enum<?>, List<Histogram>> rounds = new LinkedHashMap<>();

    private HandOffRace() {}

    /**
     * Warms up the subjects and times their hand-offs.
     *
     * @param bench the environment of the run
     * @param subjects the subjects
     * @param client opens one client of a subject
     * @param handOffs how many hand-offs of each subject are timed in a round
     * @param <S> the type of the subjects
     * @return the latencies
     */
    public static <S extends Enum<S>> HandOffRace run(
            Bench bench, List<S> subjects, Function<S, MeasuredLock> client, int handOffs) {
        return run(bench, subjects, client, handOffs, Duration.ZERO);
    }

    /**
     * Times hand-offs after holds of different lengths. A fixed hold would always end at the same moment of a polling
     * waiter's pause.
     *
     * @param bench the environment of the run
     * @param subjects the subjects
     * @param client opens one client of a subject
     * @param handOffs how many hand-offs of each subject are timed in a round
     * @param spread the difference between the shortest and the longest hold
     * @param <S> the type of the subjects
     * @return the latencies
     */
    public static <S extends Enum<S>> HandOffRace run(
            Bench bench, List<S> subjects, Function<S, MeasuredLock> client, int handOffs, Duration spread) {
        Map<Enum<?>, HandOffs> all = new LinkedHashMap<>();
        try {
            subjects.forEach(subject ->
                    all.put(subject, new HandOffs("handed:" + subject, () -> client.apply(subject), spread)));
            HandOffRace race = new HandOffRace();
            race.time(bench, all, Math.max(1, handOffs / TURNS));
            return race;
        } finally {
            all.values().forEach(HandOffs::close);
        }
    }

    private void time(Bench bench, Map<Enum<?>, HandOffs> all, int perTurn) {
        bench.progress().accept("HandOffs-warm-up");
        List<HandOffs> order = new ArrayList<>(all.values());
        order.forEach(handOffs -> handOffs.warmUp(bench.plan().warmUp().multipliedBy(WARM_UPS)));
        order.forEach(handOffs -> handOffs.time(perTurn));
        for (int round = 1; round <= bench.plan().rounds(); round++) {
            bench.progress().accept("HandOffs-" + round);
            order.forEach(HandOffs::forget);
            for (int turn = 0; turn < TURNS; turn++) {
                order.forEach(handOffs -> handOffs.time(perTurn));
                Collections.reverse(order);
            }
            all.forEach((subject, handOffs) ->
                    rounds.computeIfAbsent(subject, first -> new ArrayList<>()).add(handOffs.nanos()));
        }
    }

    /** Returns a subject's latency at a percentile, in microseconds. */
    public double micros(Enum<?> subject, double percentile) {
        return Ratios.median(ofRounds(subject, percentile));
    }

    /** Returns the ratio of two subjects' latencies at a percentile. */
    public double ratio(Enum<?> subject, Enum<?> other, double percentile) {
        return Ratios.medianRatio(ofRounds(subject, percentile), ofRounds(other, percentile));
    }

    private List<Double> ofRounds(Enum<?> subject, double percentile) {
        return Objects.requireNonNull(rounds.get(subject), subject.name()).stream()
                .map(nanos -> nanos.getValueAtPercentile(percentile) / 1_000.0)
                .toList();
    }
}
