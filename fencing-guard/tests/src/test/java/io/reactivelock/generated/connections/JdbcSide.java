package io.reactivelock.generated.connections;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.StringJoiner;

/** A JDBC connection, and the objects that a program keeps between its calls. */
final class JdbcSide extends Side {
    final Connection connection;
    final int fetchSize;
    private final Connection pooled;
    private final JdbcDriver driver;
    Savepoint savepoint;
    Statement kept;
    private boolean hasPinged;
    private volatile Statement running;
    private Object unwrapped;
    private Statement reader;
    private ResultSet cursor;

    JdbcSide(int number, Connection connection, Connection pooled, JdbcDriver driver, int fetchSize) {
        super(number);
        this.connection = connection;
        this.pooled = pooled;
        this.driver = driver;
        this.fetchSize = fetchSize;
    }

    /** Unwraps once, so that later calls use an object that the guard has handed out in an earlier transaction. */
    <T> T unwrapped(Class<T> type) throws SQLException {
        // a pool closes an evicted connection on another thread, so its object would work or fail by chance
        if (unwrapped == null || connection.isClosed()) {
            unwrapped = connection.unwrap(type);
        }
        return type.cast(unwrapped);
    }

    /** Notes the statement that a cancel applies to. */
    <T extends Statement> T running(T statement) {
        running = statement;
        return statement;
    }

    @Override
    boolean cancel() throws SQLException {
        running.cancel();
        return true;
    }

    /** Reads the warnings and every result of an executed statement. */
    void seeResults(Statement statement, boolean startsWithRows) throws SQLException {
        boolean hasRows = startsWithRows;
        while (hasRows || statement.getUpdateCount() != -1) {
            if (hasRows) {
                seeRows(statement.getResultSet());
            } else {
                see("count " + statement.getUpdateCount());
            }
            hasRows = statement.getMoreResults();
        }
        seeWarnings(statement.getWarnings());
    }

    void seeRows(ResultSet rows) throws SQLException {
        try (rows) {
            while (rows.next()) {
                seeRow(rows);
            }
        }
    }

    private void seeRow(ResultSet rows) throws SQLException {
        StringJoiner row = new StringJoiner("|");
        for (int column = 1; column <= rows.getMetaData().getColumnCount(); column++) {
            row.add(rows.getString(column));
        }
        see(row);
    }

    void seeWarnings(SQLWarning first) {
        for (SQLWarning warning = first; warning != null; warning = warning.getNextWarning()) {
            warn(warning.getSQLState(), warning.getErrorCode());
        }
    }

    /** Reads the first row of a query, and leaves the others for later calls. */
    void openCursor(String template) throws SQLException {
        closeCursor();
        reader = connection.createStatement();
        reader.setFetchSize(fetchSize);
        cursor = reader.executeQuery(sql(template));
        see(reader.getFetchSize());
        readCursor(1);
    }

    void readCursor(int most) throws SQLException {
        for (int row = 0; cursor != null && row < most && cursor.next(); row++) {
            seeRow(cursor);
        }
    }

    void closeCursor() throws SQLException {
        Statement open = reader;
        reader = null;
        cursor = null;
        if (open != null) {
            open.close();
        }
    }

    /** Connector/J forgets the status of the transaction at a ping, and would close the connection during a stream. */
    boolean isValid() throws SQLException {
        if (driver == JdbcDriver.CONNECTOR_J) {
            closeCursor();
            hasPinged = true;
        }
        return connection.isValid(0);
    }

    @Override
    boolean isAutoCommit() throws SQLException {
        return connection.getAutoCommit();
    }

    @Override
    boolean isInTransaction() throws SQLException {
        // an error of MySQL carries no status, so its drivers guess until the next reply
        boolean maySend = driver == JdbcDriver.MARIADB || (driver == JdbcDriver.CONNECTOR_J && cursor == null);
        if ((hasFailed() || hasPinged) && maySend) {
            try (Statement statement = pooled.createStatement()) {
                statement.execute("DO 0"); // Connector/J ignores the status in the reply to a ping
            }
        }
        return !connection.getAutoCommit() || driver.hasTransaction(pooled);
    }

    @Override
    void rollBack() throws SQLException {
        closeCursor();
        try (Statement statement = connection.createStatement()) {
            statement.execute("ROLLBACK");
        }
    }

    @Override
    void close() throws SQLException {
        try (connection) {
            closeCursor();
            if (kept != null) {
                kept.close();
            }
        }
    }
}
