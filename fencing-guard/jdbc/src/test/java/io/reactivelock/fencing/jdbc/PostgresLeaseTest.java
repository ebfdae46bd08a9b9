package io.reactivelock.fencing.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.r2dbc.PostgresLeaseContract;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;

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
