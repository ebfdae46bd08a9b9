package io.reactivelock.generated.programs;

import io.reactivelock.LockClient;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Seeds;
import io.reactivelock.generated.Server;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresExtension;
import io.smallrye.mutiny.infrastructure.Infrastructure;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Generated work through the guard for Mutiny. It needs a module of its own, because Quarkus 3 has Vert.x 4. */
@Tag("nightly")
class MutinyProgramsTest {
    static {
        // programs abandon failures on purpose, and Mutiny would print each
        Infrastructure.setDroppedExceptionHandler(failure -> {});
    }

    @Nested
    class OnPostgres extends OnMutiny {
        @RegisterExtension
        static final PostgresExtension SERVER = new PostgresExtension();

        OnPostgres() {
            super(Server.POSTGRESQL);
        }
    }

    @Nested
    class OnMariaDb extends OnMutiny {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        OnMariaDb() {
            super(Server.MARIADB);
        }
    }

    abstract static class OnMutiny extends GeneratedProgramsTest.OnServer {
        OnMutiny(Server server) {
            super(server);
        }

        @Override
        Stream<Pair> pairs() {
            return super.pairs().filter(Pair::isVertx);
        }

        /** Reads the number of programs for each server. Only one seed in each round belongs to its pair. */
        @Override
        Seeds seeds() {
            Seeds asked = Seeds.fromProperties("reactivelock.programs", 90);
            return new Seeds(asked.first(), asked.count() * Pair.ALL.size(), asked.limit());
        }

        @Override
        Target target(Database database, LockClient locks, int slot) {
            return new MutinyTarget(database, locks);
        }
    }
}
