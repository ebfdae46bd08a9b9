package io.reactivelock.speed.sale;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.RoundTrip;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.json.JsonMapper;

/**
 * The raw results of all starts on one database.
 *
 * @param server a sentence about the server for the report
 * @param roundTrips the milliseconds of a round trip to the database, for each route with a delay
 * @param starts the result of each start
 */
record SaleRun(String server, Map<Route, Double> roundTrips, List<Start> starts) {
    /** The warm-up of a JVM, and the turns of all forms. */
    record Start(WarmUp warmUp, List<Turn> turns) {}

    /** Measures the routes in the same JVM. Saves the raw results after each start, so an aborted run keeps them. */
    static SaleRun measure(Bench bench, Lineup lineup, Set<Route> measured) {
        try (SaleDatabase database = SaleDatabase.start(lineup.product(), bench.redis());
                Network network = Network.to(database.servers(), Route.DELAY)) {
            Map<Route, Servers> routes = new EnumMap<>(Map.of(Route.DIRECT, database.servers()));
            SaleRun run = new SaleRun(database.note(), new EnumMap<>(Route.class), new ArrayList<>());
            if (measured.contains(Route.DELAYED)) {
                routes.put(Route.DELAYED, network.servers());
                run.roundTrips()
                        .put(Route.DELAYED, RoundTrip.millis(network.servers().database()));
            }
            for (int number = 1; number <= bench.plan().sale().starts(); number++) {
                try (SaleStart start = new SaleStart(bench, lineup, database, number)) {
                    run.starts().add(start.run(routes, measured));
                }
                measured.forEach(route ->
                        JsonMapper.shared().writeValue(bench.results().resolve(lineup.file(route)), run.on(route)));
            }
            return run;
        }
    }

    /** Each route has a file of its own, so that publishing one keeps the raw results of the other. */
    private SaleRun on(Route route) {
        List<Start> ofRoute = starts.stream()
                .map(start -> new Start(
                        start.warmUp(),
                        start.turns().stream()
                                .filter(turn -> turn.route() == route)
                                .toList()))
                .toList();
        return new SaleRun(server, route == Route.DIRECT ? Map.of() : roundTrips, ofRoute);
    }

    /** Returns the sentences for the report about the server, the warm-up and the check of the stock. */
    List<String> notes(Duration warmUpLimit) {
        List<String> notes = new ArrayList<>(List.of(server, warmUpNote(warmUpLimit)));
        if (!ThreadUsage.AVAILABLE) {
            notes.add("The CPU time and context switches of client and database are measured only on Linux.");
        }
        notes.add("Each subject has stored exactly the sales that it confirmed.");
        return notes;
    }

    private String warmUpNote(Duration limit) {
        long cutShort =
                starts.stream().map(Start::warmUp).filter(WarmUp::reachedLimit).count();
        String started = "The JVM was started " + times(starts.size()) + ". ";
        return cutShort == 0
                ? started + "It warmed up until its JIT compiler was quiet."
                : started + "Its warm-up reached the limit of " + limit.toSeconds() + " s " + times(cutShort)
                        + ", before the JIT compiler was quiet.";
    }

    private static String times(long count) {
        return count == 1 ? "once" : count + " times";
    }
}
