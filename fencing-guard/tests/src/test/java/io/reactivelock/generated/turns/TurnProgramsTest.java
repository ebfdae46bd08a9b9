package io.reactivelock.generated.turns;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Server;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresExtension;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Generated programs of locked sales run with and without an outer lock, and store each sale. (A19, A20) */
@Tag("full")
class TurnProgramsTest {
    private static final long FIRST = Long.getLong("reactivelock.seed", 0);
    private static final long NIGHTLY = Long.getLong("reactivelock.turns", 150);
    private static final long GATE = 10;
    private static final int MOST_FINDINGS = 20;

    @Nested
    class OnPostgres extends OnServer {
        @RegisterExtension
        static final PostgresExtension SERVER = new PostgresExtension();

        OnPostgres() {
            super(new Pair(Server.POSTGRESQL, "r2dbc-postgresql"));
        }
    }

    @Nested
    class OnMariaDb extends OnServer {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        OnMariaDb() {
            super(new Pair(Server.MARIADB, "r2dbc-mariadb"));
        }
    }

    abstract static class OnServer {
        private final Pair pair;

        OnServer(Pair pair) {
            this.pair = pair;
        }

        @Test
        @DisplayName("A19: a few programs are as safe with an outer lock as without it")
        void aFewPrograms() throws SQLException, IOException {
            run(0, GATE);
        }

        @Test
        @Tag("nightly")
        @Timeout(value = 1, unit = TimeUnit.HOURS)
        @DisplayName("A19, A20: many programs are as safe with an outer lock as without it")
        void manyPrograms() throws SQLException, IOException {
            run(FIRST, NIGHTLY);
        }

        private void run(long first, long count) throws SQLException, IOException {
            List<String> findings = new ArrayList<>();
            long earlyEnds = 0;
            try (Shop shop = new Shop(pair)) {
                for (long seed = first; seed < first + count && findings.size() < MOST_FINDINGS; seed++) {
                    List<Sale> sales = Sale.program(seed);
                    for (boolean hasOuterLock : List.of(false, true)) {
                        String name = (hasOuterLock ? "with:" : "without:") + seed;
                        Run run = new Run(shop, name, sales);
                        run.faults(hasOuterLock).forEach(fault -> findings.add(name + ": " + fault + " in " + sales));
                        earlyEnds += run.earlyEnds();
                    }
                }
            }
            assertThat(findings).isEmpty();
            assertThat(earlyEnds).as("the calls that have ended early").isGreaterThanOrEqualTo(count / 2);
        }
    }
}
