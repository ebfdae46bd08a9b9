package io.reactivelock.fencing.mysql;

import io.reactivelock.fencing.r2dbc.RoundTripContract;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The guard on the other combinations of server and R2DBC driver. */
@Tag("nightly")
class OtherDriversTest {
    private static String preparing(MySqlDatabase database) {
        return database.r2dbcMariadbUrl() + "&useServerPrepStmts=true";
    }

    /** This server and this driver each have a run in another pair. */
    @Nested
    @EnabledIfSystemProperty(
            named = "reactivelock.long",
            matches = "true",
            disabledReason = "a long form: add -Dreactivelock.long=true")
    class MariaDbWithMySqlDriver extends R2dbcOnMySql {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        MariaDbWithMySqlDriver() {
            super(SERVER, MySqlDatabase::r2dbcMysqlUrl, new RoundTripContract.Limits(2, 2, 4, 4, 12));
        }
    }

    @Nested
    class MySqlWithMySqlDriver extends R2dbcOnMySql {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        MySqlWithMySqlDriver() {
            super(SERVER, MySqlDatabase::r2dbcMysqlUrl, new RoundTripContract.Limits(2, 2, 4, 4, 12));
        }
    }

    @Nested
    class MySqlWithPreparedStatements extends R2dbcOnMySql {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        MySqlWithPreparedStatements() {
            super(SERVER, OtherDriversTest::preparing, new RoundTripContract.Limits(1, 1, 3, 3, 10));
        }
    }
}
