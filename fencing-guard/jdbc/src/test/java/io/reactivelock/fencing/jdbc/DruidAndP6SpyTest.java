package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.p6spy.engine.spy.P6DataSource;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.MySqlExtension;
import java.sql.SQLException;
import java.time.Duration;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Druid and P6Spy wrap each JDBC object, and implement only a part of its methods. Each pool has one connection. */
@Tag("full")
@ParameterizedClass
@MethodSource("combinations")
class DruidAndP6SpyTest {
    @RegisterExtension
    static final MySqlExtension SERVER = PooledDriver.MYSQL;

    private final String resource = Database.resource();
    private final String insert = "INSERT INTO balance VALUES ('" + resource + "', 0, 0)";
    private final String sale = Writer.sql(resource);
    private final LockRequest request = LockRequest.of(resource).leaseTime(Duration.ofHours(1));
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final BlockingLockClient blocking = BlockingLockClient.create(locks);
    private final PooledDriver driver;
    private final PoolOfOne pool;
    private final JdbcTemplate sql;
    private final TransactionTemplate transaction;

    enum Stack {
        DRUID,
        P6SPY_OVER_DRUID,
        P6SPY_OVER_HIKARI
    }

    static Stream<Arguments> combinations() {
        return Stream.of(PooledDriver.POSTGRESQL, PooledDriver.MARIADB, PooledDriver.CONNECTOR_J)
                .flatMap(driver -> Stream.of(Stack.values()).map(stack -> Arguments.of(driver, stack)));
    }

    DruidAndP6SpyTest(PooledDriver driver, Stack stack) {
        this.driver = driver;
        this.pool = stack == Stack.P6SPY_OVER_HIKARI
                ? PoolOfOne.hikari(driver.connections())
                : PoolOfOne.druid(driver.connections());
        DataSource fenced = JdbcFencingGuard.create(
                        stack == Stack.DRUID ? pool.source() : new P6DataSource(pool.source()))
                .dataSource();
        this.sql = new JdbcTemplate(fenced);
        this.transaction = new TransactionTemplate(new DataSourceTransactionManager(fenced));
        driver.database().execute(insert);
    }

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
        pool.close();
    }

    @Test
    void writesInAutoCommit() {
        blocking.runWithLock(request, lease -> assertThat(sql.update(sale)).isOne());

        assertThat(amount()).isOne();
    }

    @Test
    void callsAProcedure() {
        String procedure = "sell_" + UUID.randomUUID().toString().replace("-", "") + "()";
        sql.execute("CREATE PROCEDURE " + procedure + " LANGUAGE SQL "
                + (driver == PooledDriver.POSTGRESQL ? "AS $$" + sale + "$$" : sale));

        blocking.runWithLock(request, lease -> {
            sql.update("CALL " + procedure);
            transaction.executeWithoutResult(status -> sql.update("CALL " + procedure));
        });

        assertThat(amount()).isEqualTo(2);
    }

    @Test
    void preparesTheFirstStatementOfAConnectionInATransaction() {
        blocking.runWithLock(
                request,
                lease -> transaction.executeWithoutResult(
                        status -> sql.update(connection -> connection.prepareStatement(sale))));

        assertThat(amount()).isOne();
    }

    @Test
    void reportsTheErrorOfAStatement() {
        blocking.runWithLock(
                request,
                lease -> assertThatThrownBy(() -> sql.update(insert)).isInstanceOf(DuplicateKeyException.class));
    }

    @Test
    void rejectsAStaleHolderAndGivesTheNextBorrowerANewSession() throws SQLException {
        long session = driver.sessionOf(pool);

        blocking.runWithLock(request, lease -> {
            sql.update(sale);
            JdbcFencingGuard.create(driver.connections())
                    .advance(resource, Database.token(lease.token().value() + 1))
                    .block(PATIENCE);
            assertThatThrownBy(() -> sql.update(sale)).hasStackTraceContaining(StaleTokenException.class.getName());
        });

        assertThat(amount()).isOne();
        assertThat(driver.sessionOf(pool)).isNotEqualTo(session);
    }

    private long amount() {
        return driver.database().number("SELECT amount FROM balance WHERE resource = '" + resource + "'");
    }
}
