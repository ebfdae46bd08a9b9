package io.reactivelock.jdbc;

import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.Refusal;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The default server with its own driver. */
@Tag("nightly")
class JdbcMySqlFaultsTest extends Faults {
    @RegisterExtension
    static final MySqlExtension MYSQL = MySqlExtension.ofOnesOwn();

    @AutoClose
    private MySqlServer server;

    @BeforeAll
    void start() {
        server = MySqlServer.start();
    }

    @Override
    Store newStore() {
        return Store.of(server.newDatabase(), server.flavour() == MySqlFlavour.MYSQL ? "mysql" : "mariadb");
    }

    @Override
    public List<Refusal> refusals() {
        return List.of(new Refusal(
                "read-only",
                () -> server.root().execute("SET GLOBAL read_only = 1"),
                () -> server.root().execute("SET GLOBAL read_only = 0")));
    }

    @Override
    public void restartServer() {
        server.restart();
    }

    @Override
    public AutoCloseable lockTables() throws SQLException {
        Connection backup = store.connect();
        try (Statement statement = backup.createStatement()) {
            statement.execute("LOCK TABLES reactive_lock READ LOCAL");
        }
        return backup;
    }

    @Override
    public long blockedSessions() {
        return Long.parseLong(store.query(
                "SELECT COUNT(*) FROM information_schema.processlist WHERE state LIKE 'Waiting for table%'"));
    }
}
