package io.reactivelock.speed.waiting;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Key;
import io.reactivelock.speed.harness.Question;
import io.reactivelock.speed.harness.QuestionResult;
import io.reactivelock.speed.harness.RedisStats;
import io.reactivelock.speed.subject.Subject;
import java.util.Locale;
import java.util.Set;

/** The question that measures {@link SilentWaiters} with 10,000 and 50,000 waiters. */
public final class WaitingQuestion implements Question {
    private static final int FEW = 10_000;
    private static final int MANY = 50_000;

    @Override
    public String name() {
        return "waiting";
    }

    @Override
    public String title() {
        return "Cost of idle waiters";
    }

    @Override
    public Set<Key> keys() {
        return Set.of(Key.WAIT_CALLS_10K, Key.WAIT_CPU_10K, Key.WAIT_CALLS_50K, Key.WAIT_FREE_CYCLE);
    }

    /** Returns false: the measurement spans several lease times and takes minutes. */
    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public QuestionResult answer(Bench bench) {
        try (RedisStats redis = new RedisStats(bench.redis())) {
            SilentWaiters few = measure(bench, redis, FEW);
            SilentWaiters many = measure(bench, redis, MANY);
            QuestionResult.Builder answer = new QuestionResult.Builder(this);
            figures(answer, FEW, few);
            figures(answer, MANY, many);
            return answer.note("Each waiter waits for a different lock. All waiters share one client, and a second"
                            + " client holds the locks with a lease time of "
                            + Subject.LEASE_TIME.toSeconds() + " s. The cost of the renewals is subtracted.")
                    .value(Key.WAIT_CALLS_10K, few.callsPerSecond())
                    .value(Key.WAIT_CPU_10K, few.cpuPercent())
                    .value(Key.WAIT_CALLS_50K, many.callsPerSecond())
                    .value(Key.WAIT_FREE_CYCLE, few.freeCycleRatio())
                    .build();
        }
    }

    private static void figures(QuestionResult.Builder answer, int count, SilentWaiters measured) {
        String waiters = String.format(Locale.ROOT, "%,d waiters", count);
        String ours = Subject.REACTIVE_LOCK.title();
        answer.figure(waiters + ": script calls", "calls/s", ours, measured.callsPerSecond())
                .figure(waiters + ": Redis CPU", "% of a processor", ours, measured.cpuPercent())
                .figure(waiters + ": slowdown of an uncontended lock", "times", ours, measured.freeCycleRatio());
    }

    private static SilentWaiters measure(Bench bench, RedisStats redis, int count) {
        bench.progress().accept("SilentWaiters-" + count);
        redis.flush();
        return SilentWaiters.measure(bench.redis(), count, Subject.LEASE_TIME, Subject.LEASE_TIME, redis);
    }
}
