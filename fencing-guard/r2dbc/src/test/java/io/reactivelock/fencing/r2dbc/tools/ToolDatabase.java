package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import java.util.Objects;
import reactor.core.publisher.Mono;

/** A database with the tools' tables and a table {@code account}, and the SQL that differs between servers. */
interface ToolDatabase {
    String host();

    int port();

    ConnectionFactory factory(String host, int port);

    /** Returns connections that use SERIALIZABLE by default. */
    ConnectionFactory serializable();

    void execute(String sql);

    long number(String sql);

    Connection begin(String isolation);

    /** Replaces each question mark with the driver's parameter marker. */
    String sql(String text);

    String sleep(double seconds);

    void setLockTimeout(Connection connection, int seconds);

    long lockTimeoutMillis(Connection connection);

    void awaitWaiting(long sessions);

    /** Waits until no transaction is open and no statement runs. */
    void awaitIdle();

    default ConnectionFactory factory() {
        return factory(host(), port());
    }

    default Connection connect() {
        return Objects.requireNonNull(Mono.from(factory().create()).block(PATIENCE));
    }

    default void await(String sql, long expected) {
        waitUntil(sql, () -> number(sql) == expected);
    }
}
