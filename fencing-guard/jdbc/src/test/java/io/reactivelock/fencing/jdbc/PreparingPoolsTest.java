package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.apache.commons.dbcp2.BasicDataSource;
import org.apache.commons.dbcp2.ConnectionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A pool with a cache of statements queries PostgreSQL when it prepares the first statement of a session. (W3) */
@Tag("nightly")
class PreparingPoolsTest {
    private final Database database = Database.shared();
    private final String resource = UUID.randomUUID().toString();
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final DataSource driver =
            Driver.POSTGRESQL.connections(database, database.host(), database.port(), Map.of());
    private final BasicDataSource pool = new BasicDataSource() {
        @Override
        protected ConnectionFactory createConnectionFactory() {
            return driver::getConnection;
        }
    };

    @AfterEach
    void close() throws SQLException {
        locks.close().block(PATIENCE);
        pool.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void letsAHolderEndTheFirstTransactionOfASession(boolean commits) throws SQLException {
        pool.setPoolPreparedStatements(true);
        DataSource fenced = JdbcFencingGuard.create(pool).dataSource();

        BlockingLockClient.create(locks).runWithLock(LockRequest.of(resource).leaseTime(Duration.ofHours(1)), lease -> {
            try (Connection connection = fenced.getConnection()) {
                connection.setAutoCommit(false);
                try (PreparedStatement insert = connection.prepareStatement("INSERT INTO log (resource) VALUES (?)")) {
                    insert.setString(1, resource);
                    insert.executeUpdate();
                }
                if (commits) {
                    connection.commit();
                } else {
                    connection.rollback();
                }
            }
        });

        assertThat(database.number("SELECT count(*) FROM log WHERE resource = '" + resource + "'"))
                .isEqualTo(commits ? 1 : 0);
    }
}
