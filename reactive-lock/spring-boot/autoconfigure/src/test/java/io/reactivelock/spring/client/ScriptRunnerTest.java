package io.reactivelock.spring.client;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.jdbc.datasource.init.ScriptUtils.EOF_STATEMENT_SEPARATOR;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryOptions;
import io.r2dbc.spi.Option;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.testservers.PostgresServer;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** The runners behind {@code spring.sql.init} remove the comments and line breaks of the PostgreSQL scripts. */
@Tag("full")
class ScriptRunnerTest {
    private static final Resource GUARD = new ClassPathResource("io/reactivelock/fencing/postgresql/fencing_guard.sql");
    private static final Resource LOCKS = new ClassPathResource("io/reactivelock/postgresql/reactive_lock.sql");
    private static final String INSERT = "INSERT INTO sale VALUES ('apple')";

    private final PostgresServer server = PostgresServer.shared();
    private final String schema = "t" + UUID.randomUUID().toString().replace("-", "");
    private final DataSource dataSource = new DriverManagerDataSource(
            "jdbc:postgresql://%s:%d/%s?currentSchema=%s&options=-c%%20lock_timeout=2min"
                    .formatted(server.host(), server.port(), server.database(), schema),
            server.username(),
            server.password());
    private final JdbcTemplate sql = new JdbcTemplate(dataSource);
    private final ConnectionFactory connections =
            ConnectionFactories.get(ConnectionFactoryOptions.parse(server.r2dbcUrl())
                    .mutate()
                    .option(Option.valueOf("schema"), schema)
                    .option(ConnectionFactoryOptions.LOCK_WAIT_TIMEOUT, PATIENCE)
                    .build());

    @BeforeEach
    void createSchema() {
        sql.execute("CREATE SCHEMA " + schema + "; CREATE TABLE sale (item text)");
    }

    @AfterEach
    void dropSchema() {
        sql.execute("DROP SCHEMA " + schema + " CASCADE");
    }

    @Test
    void theJdbcRunnerInstallsTheGuardAndTheLockStore() {
        var runner = new ResourceDatabasePopulator(GUARD, LOCKS);
        runner.setSeparator(EOF_STATEMENT_SEPARATOR);

        runner.execute(dataSource);

        assertThatOnlyALockedWritePasses();
    }

    @Test
    void theR2dbcRunnerInstallsTheGuardAndTheLockStore() {
        var runner = new org.springframework.r2dbc.connection.init.ResourceDatabasePopulator(LOCKS, GUARD);
        runner.setSeparator(EOF_STATEMENT_SEPARATOR);

        runner.populate(connections).block(PATIENCE);

        assertThatOnlyALockedWritePasses();
    }

    private void assertThatOnlyALockedWritePasses() {
        LockClient locks = LockClient.create(PostgresLockBackend.create(connections));
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(
                connections, FencingGuardOptions.defaults().replyTimeout(PATIENCE));

        guard.verifySchema()
                .then(guard.enforce("sale", "item -- only a line break ends this comment"))
                .then(guard.withLock(
                        locks,
                        LockRequest.of("apple").waitTime(PATIENCE).leaseTime(PATIENCE),
                        lease -> guard.update("apple", lease.token(), INSERT, statement -> statement)))
                .then(locks.close())
                .block(PATIENCE);

        assertThatThrownBy(() -> sql.execute(INSERT)).hasMessageContaining("did not pass the guard");
        assertThat(sql.queryForList("TABLE sale", String.class)).containsExactly("apple");
    }
}
