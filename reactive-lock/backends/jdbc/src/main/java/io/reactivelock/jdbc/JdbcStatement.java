package io.reactivelock.jdbc;

import io.r2dbc.spi.Statement;
import io.reactivelock.sql.internal.PositionalSql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import reactor.core.publisher.Mono;

/** A statement of a lock backend, whose parameters are bound in order and are never null. */
final class JdbcStatement implements Statement {
    private static final Map<Class<?>, String> ELEMENTS =
            Map.of(String[].class, "text", UUID[].class, "uuid", Long[].class, "int8");

    private final BridgedJdbcConnection session;
    private final Database database;
    private final String sql;
    private final List<Object> parameters = new ArrayList<>();
    private boolean returnsKeys;

    JdbcStatement(BridgedJdbcConnection session, Database database, String sql) {
        this.session = session;
        this.database = database;
        this.sql = sql;
    }

    @Override
    public Statement bind(int index, Object value) {
        parameters.add(index, value);
        return this;
    }

    @Override
    public Statement returnGeneratedValues(String... columns) {
        returnsKeys = true;
        return this;
    }

    @Override
    public Mono<JdbcResult> execute() {
        return session.execute(this);
    }

    /**
     * Blocks until the whole reply is read.
     *
     * @param needsTransaction whether the session of PostgreSQL has another level than READ COMMITTED. The statement then
     *     brings a transaction of its own, because a pooler would pass a changed session on to other clients. Its commit
     *     travels with it, so that a pause of this process keeps no row locked.
     * @param started receives the driver's statement before it is sent
     */
    JdbcResult send(Connection connection, boolean needsTransaction, Consumer<java.sql.Statement> started)
            throws SQLException {
        if (!needsTransaction) {
            return send(connection, sql, started);
        }
        try {
            return send(connection, "BEGIN ISOLATION LEVEL READ COMMITTED; " + sql + "\n; COMMIT", started);
        } catch (SQLException e) {
            // The server skips the COMMIT after an error.
            try (java.sql.Statement rollback = connection.createStatement()) {
                rollback.execute("ROLLBACK");
            } catch (SQLException broken) {
                e.addSuppressed(broken);
            }
            throw e;
        }
    }

    private JdbcResult send(Connection connection, String text, Consumer<java.sql.Statement> started)
            throws SQLException {
        if (parameters.isEmpty()) {
            try (java.sql.Statement script = connection.createStatement()) {
                script.setEscapeProcessing(false);
                started.accept(script);
                return JdbcResult.read(script, script.execute(text), database);
            }
        }
        PositionalSql positional = database == Database.POSTGRESQL ? PositionalSql.of(text) : null;
        List<Object> values = positional == null ? parameters : positional.arrange(parameters);
        try (PreparedStatement statement = prepare(connection, positional == null ? text : positional.text())) {
            for (int i = 0; i < values.size(); i++) {
                statement.setObject(i + 1, forDriver(connection, values.get(i)));
            }
            started.accept(statement);
            boolean hasRows = statement.execute();
            return returnsKeys ? JdbcResult.keys(statement) : JdbcResult.read(statement, hasRows, database);
        }
    }

    private PreparedStatement prepare(Connection connection, String text) throws SQLException {
        return returnsKeys
                ? connection.prepareStatement(text, java.sql.Statement.RETURN_GENERATED_KEYS)
                : connection.prepareStatement(text);
    }

    private static Object forDriver(Connection connection, Object value) throws SQLException {
        return value instanceof Object[] elements
                ? connection.createArrayOf(ELEMENTS.get(value.getClass()), elements)
                : value;
    }

    @Override
    public Statement add() {
        throw AutoCommitConnection.unused();
    }

    @Override
    public Statement bind(String name, Object value) {
        throw AutoCommitConnection.unused();
    }

    @Override
    public Statement bindNull(int index, Class<?> type) {
        throw AutoCommitConnection.unused();
    }

    @Override
    public Statement bindNull(String name, Class<?> type) {
        throw AutoCommitConnection.unused();
    }
}
