package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.InitializingFactory;
import io.reactivelock.testservers.PostgresServer;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One PostgreSQL schema for all tests of the tools. */
record PostgresToolDatabase(Database database) implements ToolDatabase {
    private static @Nullable PostgresToolDatabase shared;

    static synchronized ToolDatabase on(PostgresServer server) {
        if (shared == null) {
            shared = new PostgresToolDatabase(Database.create(server));
            shared.execute(
                    "CREATE TABLE account (id text PRIMARY KEY, version bigint NOT NULL, amount bigint NOT NULL)");
        }
        return shared;
    }

    @Override
    public String host() {
        return database.server().host();
    }

    @Override
    public int port() {
        return database.server().port();
    }

    @Override
    public ConnectionFactory factory(String host, int port) {
        return database.factory(host, port);
    }

    @Override
    public ConnectionFactory serializable() {
        return new InitializingFactory(factory(), "default_transaction_isolation", "serializable");
    }

    @Override
    public void execute(String sql) {
        database.execute(sql);
    }

    @Override
    public long number(String sql) {
        return database.number(sql);
    }

    @Override
    public Connection begin(String isolation) {
        return database.begin(isolation);
    }

    @Override
    public String sql(String text) {
        AtomicInteger position = new AtomicInteger();
        return Pattern.compile("\\?").matcher(text).replaceAll(mark -> "\\$" + position.incrementAndGet());
    }

    @Override
    public String sleep(double seconds) {
        return "DO 'BEGIN PERFORM pg_sleep(" + seconds + "); END'";
    }

    @Override
    public void setLockTimeout(Connection connection, int seconds) {
        Database.run(connection, "SET LOCAL lock_timeout = '" + seconds + "s'").block(PATIENCE);
    }

    @Override
    public long lockTimeoutMillis(Connection connection) {
        return Objects.requireNonNull(
                Database.query(connection, "SELECT setting::bigint FROM pg_settings WHERE name = 'lock_timeout'")
                        .blockLast(PATIENCE));
    }

    @Override
    public void awaitWaiting(long sessions) {
        await(
                "SELECT count(DISTINCT pid) FROM pg_locks JOIN pg_stat_activity USING (pid)"
                        + " WHERE NOT granted AND application_name = '" + database.schema() + "'",
                sessions);
    }

    @Override
    public void awaitIdle() {
        await(
                "SELECT count(*) FROM pg_stat_activity WHERE application_name = '" + database.schema()
                        + "' AND state <> 'idle' AND pid <> pg_backend_pid()",
                0);
    }
}
