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

/** Creates a driver's statement for one of the protocol, in the form that suits that driver. */
final class DriverStatements {
    /**
     * Keeps r2dbc-mariadb from preparing a statement on the server. Prepared statements pile up there (G7), later ones
     * overtake them, and the driver can misread the reply to a PREPARE.
     */
    private static final String AS_TEXT = "/*text*/ ";

    /** The cast of a string or a long. */
    private static final Pattern CAST = Pattern.compile("(\\$\\d++)::pg_catalog\\.(?:text|int8)(?=[,)])");

    /**
     * r2dbc-postgresql splits even a prepared statement into tokens for each call, and a cast has five. It also sends
     * the type of each value, which protects from another user's overload just as well.
     */
    private static final TextCache<String> WITHOUT_CASTS =
            new TextCache<>(sql -> CAST.matcher(sql).replaceAll("$1"));

    private DriverStatements() {}

    static Statement create(Connection connection, Sql sql, boolean isMySql) {
        String text = isMySql && !sql.isOfUser() ? AS_TEXT + sql.text() : sql.text();
        if (sql.values().isEmpty()) {
            // a fetch size would make the driver prepare a text of several statements
            return connection.createStatement(text).fetchSize(0);
        }
        boolean sendsTypes = !isMySql && !sql.isOfUser() && R2dbcDrivers.isDriverObject(PooledConnections.unwrap(connection));
        Statement statement = connection.createStatement(sendsTypes ? WITHOUT_CASTS.of(text) : text);
        int index = 0;
        for (Object value : sql.values()) {
            if (value instanceof RecordedBinds.Bind translateUserError) {
                translateUserError.accept(statement, index++);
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
