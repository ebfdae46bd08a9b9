package io.reactivelock.speed.consensus;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Jmh;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.harness.Scores;
import io.reactivelock.speed.harness.Workload;
import java.util.List;
import java.util.Map;

/**
 * A comparison of subjects on one server.
 *
 * @param one the free cycle, one at a time
 * @param many the free cycle with 64 in flight
 */
record LockRace(Scores one, Scores many) {
    /** Measures the subjects, and adds their figures to the answer. */
    static <S extends Enum<S> & ConsensusSubject> LockRace run(
            Bench bench,
            Class<? extends ConsensusCycle> benchmark,
            List<S> subjects,
            String server,
            ScenarioResult.Builder answer) {
        Workload lone = new Workload("inFlight1", server, subjects, 3);
        Workload concurrent = new Workload("inFlight64", server, subjects, 3);
        Map<Workload, Scores> scores = Jmh.run(bench, benchmark, "subject", lone, concurrent);
        LockRace race = new LockRace(lone.in(scores), concurrent.in(scores));
        for (S subject : subjects) {
            answer.figure("1 in flight", "cycles/s", subject.title(), race.one.of(subject))
                    .figure("64 in flight", "cycles/s", subject.title(), race.many.of(subject));
        }
        return race;
    }
}
