package io.reactivelock.fencing.r2dbc;

import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

class EquivalenceTest {
    @Nested
    class OnPostgres extends EquivalenceContract.WithContext {
        @Override
        protected EquivalenceSubject openSubject() {
            return EquivalenceSubject.of(Database.shared().another(), R2dbcSubject::open);
        }
    }

    @Nested
    @Tag("full")
    class OnMariaDb extends EquivalenceContract.WithContext {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        @Override
        protected EquivalenceSubject openSubject() {
            return EquivalenceSubject.of(
                    MySqlGuardDatabase.create(SERVER.server(), MySqlDatabase::r2dbcMariadbUrl), R2dbcSubject::open);
        }
    }

    @Nested
    @Tag("nightly")
    class OnMySql extends EquivalenceContract.WithContext {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        @Override
        protected EquivalenceSubject openSubject() {
            return EquivalenceSubject.of(
                    MySqlGuardDatabase.create(SERVER.server(), MySqlDatabase::r2dbcMysqlUrl), R2dbcSubject::open);
        }
    }
}
