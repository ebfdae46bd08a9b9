package io.reactivelock.mysql;

import static io.reactivelock.Waiting.PATIENCE;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.LockedTablesContract;
import io.reactivelock.testservers.LostReplyContract;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.Refusal;
import io.reactivelock.testservers.RestartContract;
import io.reactivelock.testservers.SharedFateContract;
import io.reactivelock.testservers.TcpProxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Lost replies, a restart and a backup, on servers of this class. */
@Tag("full")
class MySqlOutcomesTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @Nested
    class WithMariaDbDriver extends Outcomes {
        WithMariaDbDriver() {
            super(MYSQL.server().flavour(), MySqlDatabase::r2dbcMariadbUrl);
        }
    }

    @Nested
    @Tag("nightly")
    class WithMySqlDriverOnTheOtherServer extends Outcomes {
        WithMySqlDriverOnTheOtherServer() {
            super(
                    MYSQL.server().flavour() == MySqlFlavour.MYSQL ? MySqlFlavour.MARIADB : MySqlFlavour.MYSQL,
                    MySqlDatabase::r2dbcMysqlUrl);
        }
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class Outcomes
            implements LostReplyContract, RestartContract, LockedTablesContract, SharedFateContract {
        private final MySqlServer server;
        private final Function<MySqlDatabase, String> driver;
        private MySqlFixture fixture;
        private TcpProxy proxy;
        private LockBackend backend;

        Outcomes(MySqlFlavour flavour, Function<MySqlDatabase, String> driver) {
            this.server = MySqlServer.start(flavour);
            this.driver = driver;
        }

        @BeforeEach
        void open() {
            fixture = new MySqlFixture(server, driver);
            proxy = TcpProxy.to(server.host(), server.port());
            backend = fixture.backendOn(fixture.database.through(proxy));
        }

        @AfterEach
        void close() {
            fixture.close();
            proxy.close();
        }

        @AfterAll
        void stop() {
            server.close();
        }

        @Override
        public TcpProxy proxy() {
            return proxy;
        }

        @Override
        public LockBackend backend() {
            return backend;
        }

        @Override
        public LockBackend direct() {
            return fixture.backend;
        }

        @Override
        public List<Refusal> refusals() {
            return List.of(new Refusal(
                    "read-only",
                    () -> server.root().execute("SET GLOBAL read_only = 1"),
                    () -> server.root().execute("SET GLOBAL read_only = 0")));
        }

        @Override
        public LockBackend newBackend() {
            return impatientBackend(PATIENCE);
        }

        @Override
        public void restartServer() {
            server.restart();
            fixture.execute("DO 1"); // without TLS, r2dbc-mysql needs the password in MySQL's cache
        }

        @Override
        public LockBackend impatientBackend(Duration replyTimeout) {
            return MySqlLockBackend.create(fixture.pool(fixture.factory(fixture.database), 10))
                    .replyTimeout(replyTimeout);
        }

        @Override
        public LockBackend backendOnSmallPool(Duration claimTime) {
            return MySqlLockBackend.create(fixture.pool(fixture.factory(fixture.database), 2))
                    .claimTime(claimTime)
                    .replyTimeout(PATIENCE.multipliedBy(2));
        }

        @Override
        public AutoCloseable lockRows(String query) throws SQLException {
            Connection session = fixture.database.connect();
            session.setAutoCommit(false);
            try (Statement statement = session.createStatement()) {
                statement.execute(query);
            }
            return session;
        }

        @Override
        public AutoCloseable lockTables() throws SQLException {
            Connection backup = server.rootIn(fixture.database).connect();
            try (Statement statement = backup.createStatement()) {
                statement.execute("LOCK TABLES reactive_lock READ LOCAL");
            }
            return backup;
        }

        @Override
        public long blockedSessions() {
            return Long.parseLong(fixture.query(
                    "SELECT COUNT(*) FROM information_schema.processlist WHERE state LIKE 'Waiting for table%'"));
        }
    }
}
