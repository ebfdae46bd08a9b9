package io.reactivelock.jdbc;

import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.Refusal;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

@Tag("nightly")
class JdbcPostgresFaultsTest extends Faults {
    @AutoClose
    private PostgresServer server;

    @BeforeAll
    void start() {
        server = PostgresServer.start();
    }

    @Override
    Store newStore() {
        return Store.of(server);
    }

    @Override
    public List<Refusal> refusals() {
        String alter = "SET TRANSACTION READ WRITE; ALTER ROLE CURRENT_USER SET default_transaction_read_only = ";
        return List.of(new Refusal("read-only", () -> store.query(alter + "on"), () -> store.query(alter + "off")));
    }

    @Override
    public void restartServer() {
        server.restart();
    }

    @Override
    public AutoCloseable lockTables() throws SQLException {
        Connection backup = store.connect();
        try (Statement statement = backup.createStatement()) {
            statement.execute("BEGIN; LOCK TABLE reactive_lock IN SHARE MODE");
        }
        return backup;
    }

    @Override
    public long blockedSessions() {
        return Long.parseLong(store.query("SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'"));
    }
}
