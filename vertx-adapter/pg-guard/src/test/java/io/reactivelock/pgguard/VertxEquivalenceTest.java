package io.reactivelock.pgguard;

import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.EquivalenceContract;
import io.reactivelock.fencing.r2dbc.EquivalenceSubject;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("full")
class VertxEquivalenceTest {
    private static final VertxFencingMetrics METRICS = new VertxFencingMetrics();

    @AfterAll
    static void close() {
        METRICS.vertx().close().await();
    }

    @Nested
    class OnPostgres extends EquivalenceContract {
        @Override
        protected EquivalenceSubject openSubject() {
            return EquivalenceSubject.of(Database.shared().another(), VertxFencingSubject.onPostgres(METRICS));
        }
    }

    @Nested
    @Tag("nightly")
    class OnMariaDb extends EquivalenceContract {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        @Override
        protected EquivalenceSubject openSubject() {
            return EquivalenceSubject.of(
                    MySqlGuardDatabase.create(SERVER.server(), MySqlDatabase::r2dbcMariadbUrl),
                    VertxFencingSubject.onMySql(METRICS));
        }
    }

    @Nested
    @Tag("nightly")
    class OnMySql extends EquivalenceContract {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        @Override
        protected EquivalenceSubject openSubject() {
            return EquivalenceSubject.of(
                    MySqlGuardDatabase.create(SERVER.server(), MySqlDatabase::r2dbcMariadbUrl),
                    VertxFencingSubject.onMySql(METRICS));
        }
    }
}
