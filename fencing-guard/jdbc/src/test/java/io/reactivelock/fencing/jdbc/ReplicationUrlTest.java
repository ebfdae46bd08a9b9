package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.TcpProxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * A driver with a replication URL moves a read-only connection to its second host. That host is a proxy to the same
 * server here, so the id of the session shows where a read has run.
 */
@Tag("full")
class ReplicationUrlTest {
    @RegisterExtension
    static final MySqlExtension SERVER = MySqlExtension.of(MySqlFlavour.MARIADB);

    private final MySqlDatabase database = SERVER.server().newDatabase();
    private final TcpProxy replica = TcpProxy.to(database.host(), database.port());
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final BlockingLockClient blocking = BlockingLockClient.create(locks);
    private final LockRequest request = LockRequest.of("item").leaseTime(Duration.ofHours(1));

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
        replica.close();
    }

    private DataSource fenced(String scheme) throws SQLException {
        String hosts = database.host() + ":" + database.port()
                + (scheme.endsWith("replication") ? "," + replica.host() + ":" + replica.port() : "");
        JdbcFencingGuard guard = JdbcFencingGuard.create(new DriverManagerDataSource(
                "jdbc:" + scheme + "://" + hosts + "/" + database.name() + "?sslMode=DISABLED",
                database.username(),
                database.password()));
        guard.createSchema();
        return guard.dataSource();
    }

    @ParameterizedTest
    @ValueSource(strings = {"mariadb:replication", "mysql:replication"})
    @DisplayName("E24: a holder reads on the primary, and other code on the replica")
    void keepsAHolderOnThePrimary(String scheme) throws SQLException {
        try (Connection connection = fenced(scheme).getConnection()) {
            long primary = session(connection);

            blocking.runWithLock(request, lease -> {
                connection.setReadOnly(true);
                assertThat(session(connection)).isEqualTo(primary);
                assertThat(connection.isReadOnly()).isTrue();
                connection.setReadOnly(false);
                assertThat(connection.isReadOnly()).isFalse();
            });

            connection.setReadOnly(true);
            assertThat(session(connection)).as("without a lock").isNotEqualTo(primary);
            blocking.runWithLock(
                    request,
                    lease -> assertThat(session(connection))
                            .as("after a change before the lock")
                            .isEqualTo(primary));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"mariadb:replication", "mysql:replication"})
    @DisplayName("E24: a shared lease that is bound to the thread reads on the primary")
    void keepsASharedLeaseOnThePrimary(String scheme) throws SQLException {
        Lease permit =
                locks.acquire(request.permits(1, 2)).blockOptional(PATIENCE).orElseThrow();
        try (Connection connection = fenced(scheme).getConnection()) {
            long primary = session(connection);

            long reader = blocking.withLease(permit, lease -> {
                connection.setReadOnly(true);
                return session(connection);
            });

            assertThat(reader).isEqualTo(primary);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"mysql", "mysql:loadbalance"})
    @DisplayName("E23: a driver that stays in its session still rejects the write of a read-only holder")
    void keepsTheModeOfADriverThatStays(String scheme) throws SQLException {
        database.execute("CREATE TABLE sale (id int)");
        try (Connection connection = fenced(scheme).getConnection();
                Statement statement = connection.createStatement()) {
            blocking.runWithLock(request, lease -> {
                connection.setReadOnly(true);
                assertThatThrownBy(() -> statement.execute("INSERT INTO sale VALUES (1)"))
                        .isInstanceOf(SQLException.class);
            });
        }
        assertThat(database.execute("SELECT count(*) FROM sale")).containsExactly("0");
    }

    private static long session(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT @@pseudo_thread_id")) {
            row.next();
            return row.getLong(1);
        }
    }
}
