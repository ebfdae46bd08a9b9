package io.reactivelock.mysql;

import static io.reactivelock.mysql.MySqlFixture.DRIVER;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockCancellationContract;
import io.reactivelock.testkit.LockQueueContract;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The contracts on each server with each driver, and with session settings that an application may choose. */
@Tag("nightly")
class MySqlVariantsTest {
    private static final String ZONE = "SET time_zone = '+05:00'";
    private static final String SNAPSHOTS = "SET sql_notes = 1 /*M!101108 , innodb_snapshot_isolation = 1 */";
    private static final String SAFE_UPDATES = "SET sql_safe_updates = 1";
    private static final String SERIALIZABLE = "SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE";
    private static final String MODES =
            "ANSI,TRADITIONAL,NO_BACKSLASH_ESCAPES,HIGH_NOT_PRECEDENCE,PAD_CHAR_TO_FULL_LENGTH";

    abstract static class Variants {
        abstract MySqlServer server();

        abstract String modes();

        /** Starts a server with unusual settings. */
        abstract MySqlServer startOddServer();

        @Nested
        class MariadbDriver extends MySqlBackendContract {
            @Override
            MySqlFixture newFixture() {
                return new MySqlFixture(server(), MySqlDatabase::r2dbcMariadbUrl, ZONE, SNAPSHOTS);
            }
        }

        @Nested
        class MariadbDriverPrepared extends MySqlBackendContract {
            @Override
            MySqlFixture newFixture() {
                return new MySqlFixture(server(), database -> database.r2dbcMariadbUrl() + "&useServerPrepStmts=true");
            }
        }

        @Nested
        class MysqlDriver extends MySqlBackendContract {
            @Override
            MySqlFixture newFixture() {
                return new MySqlFixture(server(), MySqlDatabase::r2dbcMysqlUrl, SAFE_UPDATES);
            }
        }

        @Nested
        class MysqlDriverPrepared extends MySqlBackendContract {
            @Override
            MySqlFixture newFixture() {
                return new MySqlFixture(
                        server(), database -> database.r2dbcMysqlUrl() + "&useServerPrepareStatement=true");
            }
        }

        @Nested
        class OddSessions extends MySqlBackendContract {
            @Override
            MySqlFixture newFixture() {
                return new MySqlFixture(
                        server(),
                        DRIVER,
                        "SET sql_mode = '" + modes() + "'",
                        SERIALIZABLE,
                        "SET completion_type = 'CHAIN'",
                        "SET autocommit = 0");
            }
        }

        @Nested
        class OddServer extends MySqlBackendContract {
            private MySqlServer odd;

            @Override
            MySqlFixture newFixture() {
                odd = startOddServer();
                // this driver keeps the server's auto-commit mode
                return new MySqlFixture(odd, MySqlDatabase::r2dbcMysqlUrl);
            }

            @Override
            @AfterAll
            void close() {
                super.close();
                odd.close();
            }
        }

        @Nested
        @Execution(ExecutionMode.CONCURRENT)
        @TestInstance(TestInstance.Lifecycle.PER_CLASS)
        class ClientOnMysqlDriver implements LockCancellationContract, LockQueueContract {
            private MySqlFixture fixture;

            @BeforeAll
            void open() {
                fixture = new MySqlFixture(server(), MySqlDatabase::r2dbcMysqlUrl);
            }

            @AfterAll
            void close() {
                fixture.close();
            }

            @Override
            public LockBackend backend() {
                return fixture.otherBackend();
            }
        }
    }

    @Nested
    class OnMariaDb extends Variants {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

        @Override
        MySqlServer server() {
            return SERVER.server();
        }

        @Override
        String modes() {
            return MODES + ",SIMULTANEOUS_ASSIGNMENT,EMPTY_STRING_IS_NULL,ORACLE";
        }

        @Override
        MySqlServer startOddServer() {
            return MySqlServer.start(
                    MySqlFlavour.MARIADB,
                    "--sql-mode=ORACLE,EMPTY_STRING_IS_NULL,TRADITIONAL",
                    "--character-set-server=latin1",
                    "--init-connect=SET autocommit = 0");
        }
    }

    @Nested
    class OnMySql extends Variants {
        @RegisterExtension
        static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MYSQL);

        @Override
        MySqlServer server() {
            return SERVER.server();
        }

        @Override
        String modes() {
            return MODES;
        }

        @Override
        MySqlServer startOddServer() {
            return MySqlServer.start(
                    MySqlFlavour.MYSQL,
                    "--sql-mode=",
                    "--character-set-server=utf8mb3",
                    "--collation-server=utf8mb3_general_ci",
                    "--sql-require-primary-key=1",
                    "--sql-generate-invisible-primary-key=1",
                    "--binlog-format=MIXED",
                    "--autocommit=0");
        }
    }
}
