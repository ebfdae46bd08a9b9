package io.reactivelock.speed.harness;

import java.time.Duration;

/**
 * The size of the benchmarks that measure the rate of sales.
 *
 * @param starts how often the JVM is started anew; the median of the starts counts
 * @param warmUpLimit the time after which a warm-up ends although the JIT compiler is still at work
 * @param turns how many turns each form has with each load in one start
 */
public record SalePlan(int starts, Duration warmUpLimit, int turns) {
    /** Rejects a plan that cannot run. */
    public SalePlan {
        if (starts < 1 || turns < 1) {
            throw new BenchmarkException(
                    "--starts and --turns must be at least 1, but were " + starts + " and " + turns + ".");
        }
        if (warmUpLimit.isNegative()) {
            throw new BenchmarkException("--warm-up must not be negative, but was " + warmUpLimit.toSeconds() + ".");
        }
    }

    /** Returns the command-line options that repeat this plan. */
    public String options() {
        return "--starts " + starts + " --warm-up " + warmUpLimit.toSeconds() + " --turns " + turns;
    }
}
