package io.reactivelock.speed.handoff;

import io.reactivelock.speed.handoff.HandOffRace.Latencies;
import io.reactivelock.speed.handoff.HandOffStore.Comparison;
import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Ratios;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import tools.jackson.databind.json.JsonMapper;

/**
 * The scenario that runs a {@link HandOffRace} in several starts of a JVM. Each figure is the median of the starts.
 *
 * @param store the store whose hand-offs are timed
 */
public record HandOffScenario(HandOffStore store) implements Scenario {
    @Override
    public String name() {
        return "hand-off"
                + (store == HandOffStore.REDIS ? "" : "-" + store.name().toLowerCase(Locale.ROOT));
    }

    @Override
    public String title() {
        return "Hand-off latency between two clients of " + store.title();
    }

    @Override
    public boolean isQuick() {
        return store == HandOffStore.REDIS;
    }

    @Override
    public ScenarioResult run(Bench bench) {
        try (HandOffServer server = HandOffServer.start(store, bench.redis())) {
            HandOffRace race = new HandOffRace(store, server.address(), bench.plan());
            List<Latencies> starts = new ArrayList<>();
            for (int number = 1; number <= bench.plan().sale().starts(); number++) {
                String step = name() + "-" + number;
                bench.progress().accept(step);
                starts.add(race.runInNewJvm(bench.results().resolve(step + ".log")));
                JsonMapper.shared().writeValue(bench.results().resolve("HandOff-" + store.title() + ".json"), starts);
            }
            ScenarioResult.Builder answer = new ScenarioResult.Builder(this).note(server.note());
            reportLatencies(race, starts, answer);
            store.comparisons().forEach(comparison -> report(comparison, starts, answer));
            return answer.figure("starts of the JVM", "starts", HandOffStore.OURS, starts.size())
                    .note(String.format(
                            Locale.ROOT, "Each library was timed over %,d hand-offs in each start.", race.handOffs()))
                    .build();
        }
    }

    private void reportLatencies(HandOffRace race, List<Latencies> starts, ScenarioResult.Builder answer) {
        for (Percentile percentile : Percentile.values()) {
            if (percentile.isKnownFrom(race.handOffs())) {
                for (Contender one : store.contenders(race.plan())) {
                    List<Double> micros = starts.stream()
                            .map(start -> start.of(one.title(), percentile))
                            .toList();
                    answer.figure(
                            "hand-off, " + percentile.title(), "microseconds", one.title(), Ratios.median(micros));
                }
            }
        }
    }

    private static void report(Comparison pair, List<Latencies> starts, ScenarioResult.Builder answer) {
        List<Double> ratios = starts.stream()
                .map(start -> Ratios.ratio(
                        start.of(pair.ours(), pair.percentile()), start.of(pair.rival(), pair.percentile())))
                .toList();
        String metric = pair.percentile().title() + ", relative to " + pair.rival();
        answer.spread(metric, metric, pair.ours(), ratios).value(pair.key(), Ratios.median(ratios));
    }
}
