package io.reactivelock.jdbc;

import io.reactivelock.sql.internal.pools.PoolSetUp;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The settings that a backend changes in a session, with the values that the session came with. Methods block. */
final class ChangedSettings {
    private final Connection connection;
    private final int networkTimeout;
    private final boolean autoCommit;
    private final Set<String> channels = ConcurrentHashMap.newKeySet();
    private @Nullable String sqlMode;

    private ChangedSettings(Connection connection) throws SQLException {
        this.connection = connection;
        this.networkTimeout = connection.getNetworkTimeout();
        this.autoCommit = connection.getAutoCommit();
    }

    /**
     * Prepares a session for a backend.
     *
     * @param isPooled whether the session returns to a pool; only then is it worth a round trip to note the mode that
     *     {@code createSchema()} changes on MySQL
     */
    static ChangedSettings apply(Connection connection, Database database, Duration networkTimeout, boolean isPooled)
            throws SQLException {
        ChangedSettings settings = new ChangedSettings(connection);
        connection.setNetworkTimeout(Runnable::run, (int) networkTimeout.toMillis());
        if (isPooled) {
            PoolSetUp.endOpenTransaction(connection);
        }
        connection.setAutoCommit(true);
        if (database == Database.MYSQL && isPooled) {
            try (Statement statement = connection.createStatement();
                    ResultSet mode = statement.executeQuery("SELECT @@session.sql_mode")) {
                mode.next();
                settings.sqlMode = mode.getString(1);
            }
        }
        return settings;
    }

    /** Notes a channel of PostgreSQL to which the backend is going to listen. Any thread may call this. */
    void listensTo(String channel) {
        channels.add(channel);
    }

    /** Restores the network timeout last, so that it limits the other steps. */
    void restore() throws SQLException {
        for (String channel : channels) {
            try (Statement statement = connection.createStatement()) {
                statement.execute("UNLISTEN " + channel);
            }
            PgJdbc.Driver.dropNotifications(connection);
        }
        if (sqlMode != null) {
            try (PreparedStatement statement = connection.prepareStatement("SET SESSION sql_mode = ?")) {
                statement.setString(1, sqlMode);
                statement.execute();
            }
        }
        connection.setAutoCommit(autoCommit);
        connection.setNetworkTimeout(Runnable::run, networkTimeout);
    }
}
