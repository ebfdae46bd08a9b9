package io.reactivelock.races;

import static org.openjdk.jcstress.annotations.Expect.ACCEPTABLE;
import static org.openjdk.jcstress.annotations.Expect.FORBIDDEN;

import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Arbiter;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.L_Result;

/**
 * The control: two threads increment a counter without a lock. Each yields between its read and its write, so that an
 * update is lost even on a machine that seldom runs both at once.
 */
@JCStressTest
@Outcome(id = "2", expect = ACCEPTABLE, desc = "One after the other.")
@Outcome(id = "1", expect = FORBIDDEN, desc = "One count is lost.")
@State
public class LostUpdate {
    private int count;

    @Actor
    public void first() {
        countOne();
    }

    @Actor
    public void second() {
        countOne();
    }

    @SuppressWarnings("ThreadPriorityCheck") // the race needs the preemption
    private void countOne() {
        int before = count;
        Thread.yield();
        count = before + 1;
    }

    @Arbiter
    public void outcome(L_Result result) {
        result.r1 = count;
    }
}
