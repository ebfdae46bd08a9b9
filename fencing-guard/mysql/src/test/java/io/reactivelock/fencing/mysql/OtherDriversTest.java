package io.reactivelock.fencing.mysql;

import io.reactivelock.fencing.r2dbc.RoundTripContract;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The guard on the other combinations of server and R2DBC driver. Two servers also have unusual settings. */
@Tag("nightly")
class OtherDriversTest {
    private static String preparing(MySqlDatabase database) {
        return database.r2dbcMariadbUrl() + "&useServerPrepStmts=true";
    }

    /** Other pairs already cover this server and this driver. */
    @Nested
    @EnabledIfSystemProperty(
            named = "reactivelock.long",
            matches = "true",
            disabledReason = "a long form: add -Dreactivelock.long=true")
    class MariaDbWithMySqlDriver extends R2dbcOnMySql {
        @RegisterExtension
        static final MySqlExtension INSTALLED = MySqlExtension.ofOnesOwn(MySqlFlavour.MARIADB);

        private static MySqlServer server;

        private static MySqlServer start() {
            server = MariaDbSettingsTest.start();
            return server;
        }

        @AfterAll
        static void stop() {
            server.close();
        }

        MariaDbWithMySqlDriver() {
            super(
                    MariaDbWithMySqlDriver::start,
                    MySqlDatabase::r2dbcMysqlUrl,
                    new RoundTripContract.Limits(2, 2, 4, 4, 4));
        }
    }

    @Nested
    class MySqlWithMySqlDriver extends R2dbcOnMySql {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        MySqlWithMySqlDriver() {
            super(SERVER::server, MySqlDatabase::r2dbcMysqlUrl, new RoundTripContract.Limits(2, 2, 4, 4, 4));
        }
    }

    @Nested
    class MySqlWithPreparedStatements extends R2dbcOnMySql {
        @RegisterExtension
        static final MySqlExtension INSTALLED = MySqlExtension.ofOnesOwn(MySqlFlavour.MYSQL);

        private static MySqlServer server;

        private static MySqlServer start() {
            server = MySqlServer.start(
                    MySqlFlavour.MYSQL,
                    "--sql-mode=",
                    "--character-set-server=utf8mb3",
                    "--collation-server=utf8mb3_general_ci",
                    "--sql-require-primary-key=1",
                    "--sql-generate-invisible-primary-key=1",
                    "--transaction-isolation=SERIALIZABLE",
                    "--binlog-format=MIXED");
            return server;
        }

        @AfterAll
        static void stop() {
            server.close();
        }

        MySqlWithPreparedStatements() {
            super(
                    MySqlWithPreparedStatements::start,
                    OtherDriversTest::preparing,
                    new RoundTripContract.Limits(1, 1, 3, 3, 3));
        }
    }
}
