package io.reactivelock.generated.statements;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.generated.Database;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Seeds;
import io.reactivelock.generated.Server;
import io.reactivelock.generated.statements.Fuzzer.Trial;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresExtension;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Generated statements through {@code update}, which test the guard's SQL scanners against the servers' own. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("full")
class GeneratedStatementsTest {
    private static final Seeds SEEDS = Seeds.fromProperties("reactivelock.statements", 1_600);
    private static final int REPORT_EVERY = 10_000;
    private static final int SHOWN_FAULTS = 20;

    /** Fewer statements say nothing about the share of each verdict. */
    private static final int SAMPLE = 100;

    @Nested
    class OnPostgres extends OnServer {
        @RegisterExtension
        static final PostgresExtension SERVER = new PostgresExtension();

        OnPostgres() {
            super(Server.POSTGRESQL);
        }
    }

    @Nested
    class OnMariaDb extends OnServer {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        OnMariaDb() {
            super(Server.MARIADB);
        }
    }

    @Nested
    @Tag("nightly")
    class OnMySql extends OnServer {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        OnMySql() {
            super(Server.MYSQL);
        }
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    @Execution(ExecutionMode.CONCURRENT)
    abstract static class OnServer {
        private final Server server;

        OnServer(Server server) {
            this.server = server;
        }

        Stream<Pair> pairs() {
            return Pair.of(server);
        }

        @ParameterizedTest
        @MethodSource("pairs")
        @Timeout(value = 1, unit = TimeUnit.DAYS) // each wait has its own limit
        void updateRejectsAStatementOrKeepsItsEffect(Pair pair) throws SQLException { // E5
            Map<Verdict, Long> counts = new EnumMap<>(Verdict.class);
            List<Trial> faults = new ArrayList<>();
            try (Database database = Database.create(pair);
                    Fuzzer fuzzer = new Fuzzer(database, UnaryOperator.identity())) {
                SEEDS.of(pair).mapToObj(fuzzer::run).forEach(trial -> {
                    counts.merge(trial.verdict(), 1L, Long::sum);
                    if (trial.verdict().isFault() && faults.size() < SHOWN_FAULTS) {
                        faults.add(trial);
                        System.out.println(pair + ", " + trial);
                    }
                    if (total(counts) % REPORT_EVERY == 0) {
                        System.out.println(pair + ": " + total(counts) + " statements so far " + counts);
                    }
                });
            }
            System.out.println(pair + ": " + total(counts) + " statements " + counts);

            assertThat(faults).isEmpty();
            if (total(counts) >= SAMPLE) {
                assertThat(counts.get(Verdict.WRITTEN)).isGreaterThan(total(counts) / 4);
                assertThat(counts).containsKey(Verdict.REJECTED);
            }
        }

        @ParameterizedTest
        @MethodSource("pairs")
        void findsTheFaultsOfAGuardWithoutAScanner(Pair pair) throws SQLException {
            try (Database database = Database.create(pair);
                    Fuzzer fuzzer = new Fuzzer(database, AppendingWriter::new)) {
                Stream<Verdict> faults = Seeds.fixed(10_000)
                        .of(pair)
                        .mapToObj(seed -> fuzzer.run(seed).verdict())
                        .filter(Set.of(Verdict.STALE_ACCEPTED, Verdict.OTHER_EFFECT)::contains);

                assertThat(faults.distinct().limit(2))
                        .containsExactlyInAnyOrder(Verdict.STALE_ACCEPTED, Verdict.OTHER_EFFECT);
            }
        }

        private static long total(Map<Verdict, Long> counts) {
            return counts.values().stream().mapToLong(Long::longValue).sum();
        }
    }
}
