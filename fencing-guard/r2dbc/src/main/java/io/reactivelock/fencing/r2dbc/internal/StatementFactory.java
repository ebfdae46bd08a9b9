package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Parameters;
import io.r2dbc.spi.R2dbcType;
import io.r2dbc.spi.Statement;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.shared.internal.TextCache;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import io.reactivelock.sql.internal.drivers.R2dbcDrivers;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * Creates and binds the R2DBC statement for an {@link Sql} that {@link R2dbcSession} sends. It tunes the guard's own
 * SQL for the driver, and leaves the text of a user's SQL unchanged. Only a user's statement with parameters, or any
 * statement with parameters on MySQL, keeps the default fetch size. Thread-safe.
 */
final class StatementFactory {
    /**
     * Keeps r2dbc-mariadb 1.4 from preparing a statement on the server. Prepared statements accumulate there (G7),
     * later statements can overtake them, and the driver can misread the reply to a PREPARE.
     */
    private static final String TEXT_PROTOCOL_HINT = "/*text*/ ";

    /** Matches a parameter with a cast to {@code text} or {@code int8}. */
    private static final Pattern CAST = Pattern.compile("(\\$\\d++)::pg_catalog\\.(?:text|int8)(?=[,)])");

    /**
     * The guard's SQL without parameter casts. r2dbc-postgresql 1.1 tokenizes the SQL for every execution, and each
     * cast adds five tokens. The casts prevent calls of another user's overloaded function, but so do the parameter
     * types that this driver sends.
     */
    private static final TextCache<String> WITHOUT_CASTS =
            new TextCache<>(sql -> CAST.matcher(sql).replaceAll("$1"));

    private StatementFactory() {}

    static Statement create(Connection connection, Sql sql, boolean isMySql) {
        String text = isMySql && !sql.isOfUser() ? TEXT_PROTOCOL_HINT + sql.text() : sql.text();
        if (sql.values().isEmpty()) {
            // With a fetch size, the driver would try to prepare a SQL string that has several statements.
            return connection.createStatement(text).fetchSize(0);
        }
        boolean sendsTypes =
                !isMySql && !sql.isOfUser() && R2dbcDrivers.isDriverObject(PooledConnections.unwrap(connection));
        Statement statement = connection.createStatement(sendsTypes ? WITHOUT_CASTS.of(text) : text);
        int index = 0;
        for (Object value : sql.values()) {
            if (value instanceof BindRecorder.Bind userValue) {
                userValue.accept(statement, index++);
            } else if (sendsTypes && value instanceof String) {
                statement.bind(index++, Parameters.in(R2dbcType.CLOB, value)); // R2DBC's name for text
            } else {
                statement.bind(index++, Objects.requireNonNull(value));
            }
        }
        // The application's default fetch size would open a cursor, which needs a second round trip.
        return !isMySql && !sql.isOfUser() ? statement.fetchSize(0) : statement;
    }
}
