package io.reactivelock.generated.connections;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.generated.Database;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Seeds;
import io.reactivelock.generated.connections.Finding.Law;
import io.reactivelock.generated.connections.Sequence.Step;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The two laws of a fenced connection, for one driver. (E23, W3) */
@Timeout(value = 1, unit = TimeUnit.DAYS) // each wait has its own limit
abstract class ConnectionContract<S extends Side> {
    private static final int IN_EVERY_BUILD = 48;
    private static final int EVERY_NIGHT = Boolean.getBoolean("reactivelock.long") ? 20_000 : 2_000;

    private final Pair pair;
    private final Function<Tables, Vocabulary<S>> vocabularies;

    ConnectionContract(Pair pair, Function<Tables, Vocabulary<S>> vocabularies) {
        this.pair = pair;
        this.vocabularies = vocabularies;
    }

    /** Returns the names of the calls that begin, write, open a cursor, read its rest, and commit. */
    abstract List<String> slowExport();

    /** Returns the calls of sequences that only a long run generates, and that a wrapper easily gets wrong. */
    abstract List<List<String>> rareSequences();

    @Test
    void isTransparentAndClosedInRareSequences() throws SQLException {
        Survey<S> survey = survey(Wrapping.GUARD, (all, vocabulary) -> {
            for (List<String> names : rareSequences()) {
                all.judge("a rare sequence", vocabulary.sequence(names));
            }
        });

        assertThat(survey.findings().size()).describedAs("%s", survey).isZero();
    }

    @Test
    void isTransparentAndClosed() throws SQLException {
        assertBothLaws(Seeds.fromProperties("reactivelock.sequences", IN_EVERY_BUILD));
    }

    @Test
    @Tag("nightly")
    void isTransparentAndClosedInALongRun() throws SQLException {
        assertBothLaws(Seeds.fromProperties("reactivelock.sequences", EVERY_NIGHT));
    }

    private void assertBothLaws(Seeds seeds) throws SQLException {
        Survey<S> survey =
                survey(Wrapping.GUARD, (all, vocabulary) -> own(seeds).forEach(all::judge));

        assertThat(survey.findings().size()).describedAs("%s", survey).isZero();
        assertThat(survey.unjudged()).describedAs("%s", survey).isLessThanOrEqualTo(survey.sequences() / 1000 + 1);
    }

    @Test
    @Tag("long")
    void letsAReaderPauseBeyondTheIdleLimit() throws SQLException {
        Call<S> pause = Call.of(Topic.CURSORS, "pause", side -> Thread.sleep(Wrapping.IDLE_LIMIT.toMillis() * 3 / 2));

        Survey<S> survey = survey(Wrapping.IMPATIENT_GUARD, (all, vocabulary) -> {
            List<Step<S>> steps = slowExport().stream()
                    .map(vocabulary::call)
                    .<Call<S>>mapMulti((call, next) -> {
                        next.accept(call);
                        if (call.name().startsWith("open cursor")) {
                            next.accept(pause);
                        }
                    })
                    .map(call -> new Step<>(0, call))
                    .toList();
            all.judge("the slow export", new Sequence<>(vocabulary.setups().get(0), false, 0, steps.size() - 1, steps));
        });

        assertThat(survey.findings().size()).describedAs("%s", survey).isZero();
    }

    /** This control also shows that the sequences are deterministic: two bare runs never differ. */
    @Test
    void findsStaleWritesWithoutTheGuard() throws SQLException {
        Seeds seeds = Seeds.fromProperties("reactivelock.controls", 20);

        Survey<S> survey = survey(Wrapping.NONE, (all, vocabulary) -> own(seeds).forEach(all::judge));

        assertThat(survey.findings())
                .describedAs("%s", survey)
                .extracting(Finding::kind)
                .containsOnly(Judge.STALE_WRITE);
        assertThat(survey.breaches(Law.CLOSED)).isGreaterThan(survey.sequences() / 4);
    }

    @Test
    void findsAWrapperThatDropsTheIsolationLevel() throws SQLException {
        Survey<S> survey = survey(
                Wrapping.OPAQUE,
                (all, vocabulary) -> own(Seeds.fixed(10_000))
                        .filter(seed -> Generator.sequence(vocabulary, seed).steps().stream()
                                .anyMatch(step -> step.call().name().startsWith("setTransactionIsolation")))
                        .takeWhile(seed -> all.breaches(Law.TRANSPARENT) == 0)
                        .forEach(all::judge));

        assertThat(survey.findings())
                .filteredOn(finding -> finding.law() == Law.TRANSPARENT)
                .singleElement()
                .satisfies(finding -> assertThat(finding.story()).contains("setTransactionIsolation"))
                .satisfies(finding -> assertThat(finding.steps()).isLessThanOrEqualTo(3));
    }

    /** The count applies to each driver. */
    private LongStream own(Seeds seeds) {
        return new Seeds(seeds.first(), seeds.count() * Pair.ALL.size(), seeds.limit()).of(pair);
    }

    private Survey<S> survey(Wrapping wrapping, BiConsumer<Survey<S>, Vocabulary<S>> work) throws SQLException {
        try (Database database = Database.create(pair);
                Tables tables = new Tables(database)) {
            Vocabulary<S> vocabulary = vocabularies.apply(tables);
            Survey<S> survey = new Survey<>(tables, vocabulary, wrapping);
            try (survey) {
                work.accept(survey, vocabulary);
            } finally {
                System.out.println(survey);
            }
            return survey;
        }
    }
}
