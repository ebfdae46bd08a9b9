package io.reactivelock.speed.handoff;

import static io.reactivelock.speed.subject.Subject.REACTIVE_LOCK;
import static io.reactivelock.speed.subject.Subject.REDISSON;
import static io.reactivelock.speed.subject.Subject.REDISSON_FAIR;
import static io.reactivelock.speed.subject.Subject.SPRING_INTEGRATION;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Key;
import io.reactivelock.speed.harness.Question;
import io.reactivelock.speed.harness.QuestionResult;
import io.reactivelock.speed.subject.Subject;
import java.util.List;
import java.util.Set;

/** The question that runs a {@link HandOffRace} in Redis. */
public final class HandOffQuestion implements Question {
    private static final List<Subject> NEEDED = List.of(REACTIVE_LOCK, REDISSON);

    @Override
    public String name() {
        return "hand-off";
    }

    @Override
    public String title() {
        return "Hand-off latency between two clients";
    }

    @Override
    public Set<Key> keys() {
        return Set.of(Key.HANDOFF_P50_VS_REDISSON, Key.HANDOFF_P99_VS_REDISSON);
    }

    @Override
    public QuestionResult answer(Bench bench) {
        List<Subject> subjects = bench.plan().subjects(NEEDED, List.of(REDISSON_FAIR, SPRING_INTEGRATION));
        HandOffRace race = HandOffRace.run(
                bench,
                subjects,
                subject -> subject.open(bench.redis()),
                bench.plan().handOffs());
        QuestionResult.Builder answer = new QuestionResult.Builder(this);
        for (double percentile : List.of(50.0, 99.0, 99.9)) {
            String metric = "hand-off, p" + (percentile == 99.9 ? "99.9" : Math.round(percentile));
            answer.figures(metric, "microseconds", subjects, subject -> race.micros(subject, percentile));
        }
        return answer.note(String.format(
                        "Each library was timed over %,d hand-offs in each round.",
                        bench.plan().handOffs()))
                .value(Key.HANDOFF_P50_VS_REDISSON, race.ratio(REACTIVE_LOCK, REDISSON, 50))
                .value(Key.HANDOFF_P99_VS_REDISSON, race.ratio(REACTIVE_LOCK, REDISSON, 99))
                .build();
    }
}
