package io.reactivelock.generated.programs;

import io.reactivelock.LockClient;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Seeds;
import io.reactivelock.generated.Server;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresExtension;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Generated work in {@code @Locked} methods, with the default settings and on an enforced table. (E23) */
@Tag("full")
class SpringProgramsTest {
    @Nested
    class OnPostgres extends OnSpring {
        @RegisterExtension
        static final PostgresExtension SERVER = new PostgresExtension();

        OnPostgres() {
            super(Server.POSTGRESQL, false);
        }
    }

    @Nested
    class EnforcedOnPostgres extends OnSpring {
        @RegisterExtension
        static final PostgresExtension SERVER = new PostgresExtension();

        EnforcedOnPostgres() {
            super(Server.POSTGRESQL, true);
        }
    }

    @Nested
    @Tag("nightly")
    class OnMariaDb extends OnSpring {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        OnMariaDb() {
            super(Server.MARIADB, false);
        }
    }

    @Nested
    @Tag("nightly")
    class EnforcedOnMariaDb extends OnSpring {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        EnforcedOnMariaDb() {
            super(Server.MARIADB, true);
        }
    }

    abstract static class OnSpring extends GeneratedProgramsTest.OnServer {
        private final boolean isEnforced;

        OnSpring(Server server, boolean isEnforced) {
            super(server);
            this.isEnforced = isEnforced;
        }

        @Override
        Stream<Pair> pairs() {
            return super.pairs().filter(pair -> !pair.isVertx());
        }

        /** Reads the number of programs for each pair. Only one seed in each round belongs to it. */
        @Override
        Seeds seeds() {
            Seeds asked = Seeds.fromProperties("reactivelock.programs", 90);
            return new Seeds(asked.first(), asked.count() * Pair.ALL.size(), asked.limit());
        }

        @Override
        Target target(Database database, LockClient locks, int slot) {
            return new SpringTarget(database, locks, isEnforced);
        }

        @Override
        Target control(Database database, LockClient locks, int slot) {
            return new SpringTarget(database, locks, false);
        }
    }
}
