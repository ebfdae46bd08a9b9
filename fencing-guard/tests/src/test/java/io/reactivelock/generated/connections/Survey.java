package io.reactivelock.generated.connections;

import io.reactivelock.generated.Reduction;
import io.reactivelock.generated.connections.Finding.Law;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/** Judges many sequences, groups the findings by kind, and shrinks the first few of each kind. */
final class Survey<S extends Side> implements AutoCloseable {
    /** One symptom can have several causes. */
    private static final int SHRUNK = Integer.getInteger("reactivelock.examples", 2);

    /** A long run shows how far it has come, so that another one can go on from there. */
    private static final int BETWEEN_REPORTS = 250;

    private final String name;
    private final Vocabulary<S> vocabulary;
    private final Runner<S> runner;
    private final Map<String, Kind> kinds = new TreeMap<>();
    private final Map<Accepted, Integer> accepted = new EnumMap<>(Accepted.class);
    private final Map<Law, Integer> breaches = new EnumMap<>(Law.class);
    private final long start = System.nanoTime();
    private int sequences;
    private int failed;
    private int unjudged;

    Survey(Tables tables, Vocabulary<S> vocabulary, Wrapping wrapping) {
        this.name = tables.pair() + ", wrapping " + wrapping;
        this.vocabulary = vocabulary;
        this.runner = new Runner<>(tables, wrapping);
    }

    /** The findings with one symptom. */
    private static final class Kind {
        /** The origin of each shrunk finding. */
        final Map<Finding, String> examples = new LinkedHashMap<>();

        int count;
    }

    void judge(long seed) {
        judge("seed " + seed, Generator.sequence(vocabulary, seed));
        if ((sequences + unjudged) % BETWEEN_REPORTS == 0) {
            System.out.println(counts() + ", up to seed " + seed);
        }
    }

    void judge(String origin, Sequence<S> sequence) {
        Judge<S> judge = new Judge<>(runner, sequence, difference -> accepted.merge(difference, 1, Integer::sum));
        boolean fails = false;
        for (Law law : Law.values()) {
            Optional<Finding> finding = judge.apply(law);
            if (finding.filter(found -> found.kind().equals(Judge.OF_DRIVER)).isPresent()) {
                System.out.println(
                        name + ", " + origin + ", not judged: " + finding.get().story());
                unjudged++;
                return;
            }
            finding.ifPresent(found -> add(origin, sequence, found));
            fails |= finding.isPresent();
        }
        sequences++;
        failed += fails ? 1 : 0;
    }

    private void add(String origin, Sequence<S> sequence, Finding finding) {
        breaches.merge(finding.law(), 1, Integer::sum);
        Kind kind = kinds.computeIfAbsent(finding.title(), title -> new Kind());
        if (kind.count++ < SHRUNK) {
            // each try of a breakdown could use up the whole patience
            boolean isSlow = finding.kind().startsWith(Judge.BREAKDOWN);
            Finding example = isSlow ? finding : shrink(sequence, finding);
            kind.examples.putIfAbsent(example, origin);
            // a long run takes an hour, so its findings do not wait for the report
            System.out.println(name + ", " + origin + ", " + example.title() + ", " + example.story());
        }
    }

    private Finding shrink(Sequence<S> sequence, Finding finding) {
        AtomicReference<Finding> smallest = new AtomicReference<>(finding);
        Reduction.simplest(
                sequence.without(finding.steps(), sequence.steps().size()),
                failing -> failing.simpler(vocabulary.setups().get(0)),
                candidate -> {
                    Optional<Finding> same = new Judge<>(runner, candidate, difference -> {})
                            .apply(finding.law())
                            .filter(found -> found.kind().equals(finding.kind()));
                    same.ifPresent(smallest::set);
                    return same.isPresent();
                });
        return smallest.get();
    }

    int sequences() {
        return sequences;
    }

    /** Returns the number of further sequences, in which the bare driver has broken down. */
    int unjudged() {
        return unjudged;
    }

    int breaches(Law law) {
        return breaches.getOrDefault(law, 0);
    }

    /** Returns the shrunk findings. */
    List<Finding> findings() {
        return kinds.values().stream()
                .flatMap(kind -> kind.examples.keySet().stream())
                .toList();
    }

    private String counts() {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start);
        return "%s: %d of %d sequences fail %s, %d others not judged, in %d s"
                .formatted(name, failed, sequences, breaches, unjudged, seconds);
    }

    @Override
    public String toString() {
        StringBuilder report = new StringBuilder(counts() + "; accepted differences: " + accepted);
        kinds.forEach((title, kind) -> {
            report.append("\n  ").append(kind.count).append(" x ").append(title);
            kind.examples.entrySet().stream()
                    .sorted(Map.Entry.comparingByKey(Comparator.comparingInt(Finding::steps)))
                    .forEach(example -> report.append("\n    from ")
                            .append(example.getValue())
                            .append(", ")
                            .append(example.getKey().story()));
        });
        return report.toString();
    }

    @Override
    public void close() {
        runner.close();
    }
}
