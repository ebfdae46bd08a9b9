package io.reactivelock.upgrades;

import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.upgrades.application.PostgresApplication;
import io.reactivelock.upgrades.application.SqlApplication;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class PostgresMigrationToolsTest extends MigrationToolsContract {
    private static PostgresServer server;
    private static PostgresTables tables;

    PostgresMigrationToolsTest() {
        super("splitStatements='false'", "postgresql/reactive_lock.sql", "fencing/postgresql/fencing_guard.sql");
    }

    @BeforeAll
    static void start() throws SQLException {
        server = PostgresServer.start();
        tables = new PostgresTables(server);
    }

    @AfterAll
    static void stop() throws SQLException {
        tables.close();
        server.close();
    }

    @Override
    void reset() throws SQLException {
        tables.reset();
    }

    @Override
    String jdbcUrl() {
        return "jdbc:postgresql://" + server.host() + ":" + server.port() + "/" + server.database() + "?user="
                + server.username() + "&password=" + server.password();
    }

    @Override
    SqlApplication open() {
        return new PostgresApplication(List.of(server.r2dbcUrl(), uri()));
    }

    @Test
    void psqlRunsTheScripts() throws Exception {
        assertRunsTheScripts("psql", "-qv", "ON_ERROR_STOP=1", uri());
    }

    @Override
    List<String> definitions() throws SQLException {
        return tables.definitions();
    }

    private static String uri() {
        return server.r2dbcUrl().replace("r2dbc:", "");
    }
}
