package io.reactivelock.generated.programs;

import io.reactivelock.LockClient;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Server;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresExtension;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Generated work in {@code @Locked} methods, with the default settings and on an enforced table. (E23) */
@Tag("nightly")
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
    class OnMariaDb extends OnSpring {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        OnMariaDb() {
            super(Server.MARIADB, false);
        }
    }

    @Nested
    class EnforcedOnMariaDb extends OnSpring {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        EnforcedOnMariaDb() {
            super(Server.MARIADB, true);
        }
    }

    abstract static class OnSpring extends FencedPoolPrograms {
        private final boolean isEnforced;

        OnSpring(Server server, boolean isEnforced) {
            super(server, 90);
            this.isEnforced = isEnforced;
        }

        @Override
        Stream<Pair> pairs() {
            return super.pairs().filter(pair -> !pair.isVertx());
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
