package io.reactivelock.speed.handoff;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.speed.harness.SpeedPlan;
import io.reactivelock.speed.harness.SubjectJvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import tools.jackson.databind.json.JsonMapper;

/**
 * The {@link HandOffs} of a store's contenders in one JVM. They take turns, and each turn reverses their order.
 *
 * @param store the store
 * @param address the address of its server
 * @param plan the size of the race
 */
record HandOffRace(HandOffStore store, String address, SpeedPlan plan) {
    private static final int TURNS = 10;

    /** The result of one start: the microseconds of each contender. */
    record Latencies(Map<String, Map<Percentile, Double>> micros) {
        double of(String contender, Percentile percentile) {
            return Objects.requireNonNull(
                    Objects.requireNonNull(micros.get(contender), contender).get(percentile));
        }
    }

    /** Reads a race, and replies with its result. Exits explicitly, because some contenders leave threads behind. */
    public static void main(String[] args) throws IOException {
        Thread.currentThread().setUncaughtExceptionHandler((failed, cause) -> {
            cause.printStackTrace(System.err);
            System.exit(1);
        });
        String request = new BufferedReader(new InputStreamReader(System.in, UTF_8)).readLine();
        HandOffRace race = JsonMapper.shared().readValue(request, HandOffRace.class);
        SubjectJvm.reply(JsonMapper.shared().writeValueAsString(race.run()));
        System.exit(0);
    }

    Latencies runInNewJvm(Path log) {
        try (SubjectJvm jvm = new SubjectJvm(HandOffRace.class, log)) {
            return JsonMapper.shared()
                    .readValue(jvm.ask(JsonMapper.shared().writeValueAsString(this)), Latencies.class);
        }
    }

    /** Returns how many hand-offs of each contender count. */
    int handOffs() {
        return TURNS * perTurn();
    }

    private int perTurn() {
        return Math.max(1, store.handOffs(plan) / TURNS);
    }

    private Latencies run() {
        Map<Contender, HandOffs> all = new LinkedHashMap<>();
        try {
            for (Contender one : store.contenders(plan)) {
                all.put(
                        one,
                        new HandOffs("handed:" + all.size(), () -> one.client().apply(address), store.spread(plan)));
            }
            all.forEach((one, handOffs) -> handOffs.warmUp(
                    one.polls() ? plan.warmUp().dividedBy(2) : plan.warmUp().multipliedBy(2)));
            takeTurns(new ArrayList<>(all.values()));
            Map<String, Map<Percentile, Double>> micros = new LinkedHashMap<>();
            all.forEach((one, handOffs) -> micros.put(one.title(), percentiles(handOffs)));
            return new Latencies(micros);
        } finally {
            all.values().forEach(HandOffs::close);
        }
    }

    /** The first turn belongs to the warm-up. */
    private void takeTurns(List<HandOffs> order) {
        order.forEach(handOffs -> handOffs.time(perTurn()));
        order.forEach(HandOffs::forget);
        for (int turn = 0; turn < TURNS; turn++) {
            order.forEach(handOffs -> handOffs.time(perTurn()));
            Collections.reverse(order);
        }
    }

    private static Map<Percentile, Double> percentiles(HandOffs handOffs) {
        Map<Percentile, Double> micros = new EnumMap<>(Percentile.class);
        for (Percentile percentile : Percentile.values()) {
            micros.put(percentile, handOffs.micros(percentile.percent()));
        }
        return micros;
    }
}
