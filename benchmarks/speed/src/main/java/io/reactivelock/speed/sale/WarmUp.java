package io.reactivelock.speed.sale;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The warm-up of one JVM. It runs laps, in which each shop sells with each load, until the JIT compiler is quiet.
 *
 * @param seconds the duration
 * @param compilerShares the share of each complete lap's time in which the JIT compiler worked
 */
record WarmUp(double seconds, List<Double> compilerShares) {
    /**
     * Lets the JVM finish its compilations sooner. A single compiler thread gets little time beside the buyers, and at
     * the usual thresholds, code that runs once for each sale is optimised only after minutes.
     */
    static final List<String> JVM_FLAGS =
            List.of("-XX:CICompilerCount=6", "-XX:Tier4InvocationThreshold=1500", "-XX:Tier4CompileThreshold=4500");

    /** Concurrent sales are the fastest, but lone and waiting callers run code of their own. */
    private static final Map<Load, Integer> LAP = new EnumMap<>(
            Map.of(Load.LONE, 100, Load.ITEMS, 200, Load.HOT, 150, Load.HOT_CLIENTS, 100, Load.NEW_NAMES, 200));

    /** The optimising compiler takes a method only after 1,500 calls, so an earlier lull means nothing. */
    private static final int FEWEST_LAPS = 4;

    private static final int QUIET_LAPS = 2;
    private static final double QUIET_SHARE = 0.05;

    static WarmUp run(Collection<Shop> shops, Duration limit) {
        Stopwatch whole = new Stopwatch();
        List<Double> shares = new ArrayList<>();
        while (!isQuiet(shares) && whole.isWithin(limit)) {
            Stopwatch lap = new Stopwatch();
            LAP.forEach((load, sales) -> shops.stream()
                    .filter(shop -> shop.bears(load))
                    .forEach(shop -> shop.sellUpTo(load, sales, whole, limit)));
            if (whole.isWithin(limit)) {
                shares.add(lap.compilerSeconds() / lap.seconds());
            }
        }
        return new WarmUp(whole.seconds(), shares);
    }

    static boolean isQuiet(List<Double> shares) {
        return shares.size() >= FEWEST_LAPS
                && shares.subList(shares.size() - QUIET_LAPS, shares.size()).stream()
                        .allMatch(share -> share < QUIET_SHARE);
    }

    boolean reachedLimit() {
        return !isQuiet(compilerShares);
    }
}
