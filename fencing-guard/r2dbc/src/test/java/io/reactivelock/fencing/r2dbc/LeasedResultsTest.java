package io.reactivelock.fencing.r2dbc;

import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The contract on each R2DBC driver. */
@Tag("full")
class LeasedResultsTest {
    private static final Map<String, MySqlGuardDatabase> DATABASES = new ConcurrentHashMap<>();

    private static GuardPair<MySqlGuardDatabase> pair(
            String name, MySqlExtension server, Function<MySqlDatabase, String> url) {
        return new GuardPair<>(
                DATABASES.computeIfAbsent(name, _ -> MySqlGuardDatabase.create(server.server(), url)),
                R2dbcSubject::open);
    }

    @Nested
    class OnPostgres extends LeasedResultsContract.OnPostgres {
        OnPostgres() {
            super(R2dbcSubject.onPostgres());
        }
    }

    @Nested
    class OnMariaDb extends LeasedResultsContract.WithMariaDbDriver {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        OnMariaDb() {
            super(pair("mariadb", SERVER, MySqlDatabase::r2dbcMariadbUrl));
        }
    }

    @Nested
    @Tag("nightly")
    class OnMySql extends LeasedResultsContract<MySqlGuardDatabase> {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        OnMySql() {
            super(pair("mysql", SERVER, MySqlDatabase::r2dbcMysqlUrl));
        }
    }

    /** The driver makes up the generated keys there. */
    @Nested
    @Tag("nightly")
    class OnMySqlWithMariaDbDriver extends LeasedResultsContract.WithMariaDbDriver {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        OnMySqlWithMariaDbDriver() {
            super(pair("mixed", SERVER, MySqlDatabase::r2dbcMariadbUrl));
        }
    }
}
