package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A guard's schema of its own with many fences, and the statements of an operator in the dialect of its database. */
final class FenceTable implements AutoCloseable {
    /** The token of each fence from {@link #fill}. Their holder is {@code Holder(1, 1)}. */
    static final long TOKEN = 5;

    /** A measurement has a million fences, and the timeouts that users have. */
    static final boolean IS_MEASURED = Boolean.getBoolean("reactivelock.long");

    private static final FencingGuardOptions PATIENT = FencingGuardOptions.defaults()
            .cleanupAge(Duration.ZERO)
            .replyTimeout(PATIENCE.multipliedBy(2))
            .lockTimeout(PATIENCE);
    private static final String HOLDER = "00000000000000010000000000000001";

    final JdbcFencingGuard guard;

    private final String url;
    private final boolean isPostgres;
    private final HikariDataSource pool = new HikariDataSource();

    private FenceTable(String url) {
        this.url = url;
        isPostgres = url.startsWith("jdbc:postgresql");
        pool.setJdbcUrl(url);
        pool.setMinimumIdle(1);
        pool.setConnectionTimeout(PATIENCE.toMillis());
        guard = JdbcFencingGuard.create(pool, IS_MEASURED ? FencingGuardOptions.defaults() : PATIENT);
        guard.createSchema();
    }

    static FenceTable on(PostgresServer server) {
        return new FenceTable("jdbc:postgresql://" + server.host() + ":" + server.port() + "/" + server.database()
                + "?user=" + server.username() + "&password=" + server.password() + "&currentSchema="
                + Database.empty(server).schema());
    }

    static FenceTable on(MySqlServer server) {
        return new FenceTable(server.newDatabase().jdbcUrl());
    }

    /** Creates the fences {@code n:0} and so on, which were advanced a year ago. Their number is a multiple of 100. */
    void fill(int fences) throws SQLException {
        if (isPostgres) {
            execute("BEGIN; SET LOCAL session_replication_role = replica; INSERT INTO fencing_guard SELECT 'n:' || n, "
                    + TOKEN + ", '" + HOLDER + "', now() - interval '1 year' FROM generate_series(0, " + (fences - 1)
                    + ") AS n; COMMIT");
        } else {
            execute("INSERT INTO fencing_guard (resource, token, holder, advanced_at)"
                    + " WITH RECURSIVE digits (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM digits WHERE n < 99)"
                    + " SELECT CONCAT('n:', 10000 * a.n + 100 * b.n + c.n) AS name, " + TOKEN + ", X'" + HOLDER
                    + "', NOW() - INTERVAL 1 YEAR FROM digits AS a, digits AS b, digits AS c"
                    + " WHERE 10000 * a.n + 100 * b.n < " + fences + " ORDER BY name");
        }
    }

    String raise(long token) {
        return "CALL " + (isPostgres ? "fencing_guard_raise_all(" : "fencing_guard_raise_2(") + token + ")";
    }

    String clean() {
        return isPostgres ? "CALL fencing_guard_delete_old('30 days')" : "CALL fencing_guard_clean_3(30 * 86400)";
    }

    String limitLockWaits(int seconds) {
        return isPostgres ? "SET lock_timeout = '" + seconds + "s'" : "SET innodb_lock_wait_timeout = " + seconds;
    }

    Connection connect() throws SQLException {
        return DriverManager.getConnection(url);
    }

    /** Begins a transaction that locks one fence, as a guarded write does. */
    Connection lock(String resource) throws SQLException {
        Connection connection = connect();
        connection.setAutoCommit(false);
        run(connection, "SELECT advanced_at FROM fencing_guard WHERE resource = '" + resource + "' FOR UPDATE");
        return connection;
    }

    long countBelow(long token) throws SQLException {
        return number("SELECT count(*) FROM fencing_guard WHERE token < " + token);
    }

    long number(String sql) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            if (!rows.next()) {
                throw new IllegalStateException("no row from " + sql);
            }
            return rows.getLong(1);
        }
    }

    /** Runs statements in one new session, and returns their warnings. */
    List<String> execute(String... statements) throws SQLException {
        try (Connection connection = connect()) {
            return run(connection, statements);
        }
    }

    static List<String> run(Connection connection, String... statements) throws SQLException {
        List<String> warnings = new ArrayList<>();
        for (String sql : statements) {
            try (Statement statement = connection.createStatement()) {
                statement.execute(sql);
                for (SQLWarning one = statement.getWarnings(); one != null; one = one.getNextWarning()) {
                    warnings.add(one.getMessage());
                }
            }
        }
        return warnings;
    }

    @Override
    public void close() {
        pool.close();
    }
}
