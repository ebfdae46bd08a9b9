package io.reactivelock.fencing.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.r2dbc.PostgresLeaseContract;
import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.PgBouncerExtension;
import io.reactivelock.testservers.PostgresServer;
import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@Tag("full")
class PostgresLeaseTest extends PostgresLeaseContract {
    private final HikariDataSource pool =
            Driver.pool(Driver.POSTGRESQL.connections(database, database.host(), database.port(), Map.of()), 1, true);
    private final DataSource fenced = JdbcFencingGuard.create(pool, OPTIONS).dataSource();

    @Override
    protected void underLease(Work work) throws SQLException {
        BlockingLockClient.create(locks).runWithLock(request, lease -> {
            try (Connection connection = fenced.getConnection()) {
                work.run(new OnJdbc(connection));
            }
        });
    }

    @Override
    protected void close() {
        pool.close();
    }

    /** The driver sends a long batch in parts, and takes each finished part for committed. */
    @Test
    @ExtendWith(PgBouncerExtension.class)
    void aFailedBatchBehindAPoolerReportsNoCountForItsLostRows() { // E23
        JdbcFencingGuard.create(pool).createSchema();
        database.execute("CREATE TABLE sale (id int CHECK (id < 1000))");
        PostgresServer server = database.server();
        try (PgBouncer bouncer = PgBouncer.start(server, database.schema(), "transaction")) {
            String url =
                    "jdbc:postgresql://127.0.0.1:" + bouncer.port() + "/" + server.database() + "?prepareThreshold=0";
            DataSource pooled = JdbcFencingGuard.create(
                            new DriverManagerDataSource(url, server.username(), server.password()), OPTIONS)
                    .dataSource();

            assertThatThrownBy(() -> BlockingLockClient.create(locks).runWithLock(request, lease -> sellMany(pooled)))
                    .isInstanceOfSatisfying(BatchUpdateException.class, failed -> {
                        assertThat(failed.getSQLState()).isEqualTo("23514");
                        assertThat(failed.getUpdateCounts()).containsOnly(Statement.EXECUTE_FAILED);
                    });
        }

        assertThat(database.number("SELECT count(*) FROM sale")).isZero();
    }

    private static void sellMany(DataSource source) throws SQLException {
        try (Connection connection = source.getConnection();
                Statement batch = connection.createStatement()) {
            for (int id = 1; id <= 1000; id++) {
                batch.addBatch("INSERT INTO sale VALUES (" + id + ")");
            }
            batch.executeBatch();
        }
    }

    private record OnJdbc(Connection connection) implements Session {
        @Override
        public void begin() throws SQLException {
            connection.setAutoCommit(false);
        }

        @Override
        public void commit() throws SQLException {
            connection.commit();
        }

        @Override
        public String ask(String sql) throws SQLException {
            try (Statement statement = connection.createStatement()) {
                if (!statement.execute(sql)) {
                    return "";
                }
                try (ResultSet rows = statement.getResultSet()) {
                    return rows.next() ? rows.getString(1) : "";
                }
            }
        }
    }
}
