package io.reactivelock.speed.waiting;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.subject.Subject;

/** The scenario that measures 10,000 {@link ClusterWaiters}. */
public final class ClusterScenario implements Scenario {
    private static final int WAITERS = 10_000;

    @Override
    public String name() {
        return "cluster";
    }

    @Override
    public String title() {
        return "Cost of idle waiters in a Redis Cluster";
    }

    /** Returns false: the measurement spans several lease times. */
    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public ScenarioResult run(Bench bench) {
        bench.progress().accept("ClusterWaiters");
        double calls = ClusterWaiters.callsPerSecond(WAITERS, Subject.LEASE_TIME, Subject.LEASE_TIME);
        return new ScenarioResult.Builder(this)
                .figure("10,000 waiters", "calls/s", Subject.REACTIVE_LOCK.title(), calls)
                .note("One client holds the locks in a Cluster of three masters, and another waits for all of them.")
                .note("All commands of both clients count, except renewals.")
                .value(Metric.WAIT_CLUSTER_CALLS_10K, calls)
                .build();
    }
}
