package io.reactivelock.speed.waiting;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Key;
import io.reactivelock.speed.harness.Question;
import io.reactivelock.speed.harness.QuestionResult;
import io.reactivelock.speed.subject.Subject;
import java.util.Set;

/** The question that measures 10,000 {@link ClusterWaiters}. */
public final class ClusterQuestion implements Question {
    private static final int WAITERS = 10_000;

    @Override
    public String name() {
        return "cluster";
    }

    @Override
    public String title() {
        return "Cost of idle waiters in a Redis Cluster";
    }

    @Override
    public Set<Key> keys() {
        return Set.of(Key.WAIT_CLUSTER_CALLS_10K);
    }

    /** Returns false: the measurement spans several lease times. */
    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public QuestionResult answer(Bench bench) {
        bench.progress().accept("ClusterWaiters");
        double calls = ClusterWaiters.callsPerSecond(WAITERS, Subject.LEASE_TIME, Subject.LEASE_TIME);
        return new QuestionResult.Builder(this)
                .figure("10,000 waiters", "calls/s", Subject.REACTIVE_LOCK.title(), calls)
                .note("One client holds the locks in a Cluster of three masters, and another waits for all of them.")
                .note("All commands of both clients count, except renewals.")
                .value(Key.WAIT_CLUSTER_CALLS_10K, calls)
                .build();
    }
}
