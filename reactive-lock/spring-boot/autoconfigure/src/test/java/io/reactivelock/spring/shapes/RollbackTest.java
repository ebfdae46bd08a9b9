package io.reactivelock.spring.shapes;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.spring.shapes.JdbcShop.Sales;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.test.context.transaction.TestTransaction;
import org.springframework.transaction.annotation.Transactional;

/** A test that Spring rolls back calls locked methods, on a real fence and a pool of one connection. */
@SpringJUnitConfig(RollbackTest.Beans.class)
@TestPropertySource(properties = "reactive-lock.store=memory")
@Transactional
@DirtiesContext
@Tag("full")
class RollbackTest {
    private static final String SKU = Site.newSku();

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration(
            excludeName = {
                "org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration",
                "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration"
            })
    @Import(Sales.class)
    static class Beans {
        @Bean
        DataSource dataSource() {
            HikariDataSource pool = new HikariDataSource();
            pool.setDataSource(Site.shared("main").driver());
            pool.setMaximumPoolSize(1); // the test's transaction takes it
            return pool;
        }

        @Bean
        DataSourceTransactionManager transactionManager(DataSource source) {
            return new DataSourceTransactionManager(source);
        }
    }

    @Test
    void writesAnEnforcedTableUnderSeveralLeases(@Autowired Sales sales, @Autowired DataSource source) {
        JdbcTemplate sql = new JdbcTemplate(source);
        sql.update(Site.sale("plain", SKU));

        sales.transactional(SKU, () -> sql.update(Site.sale("strict", SKU)));
        sales.locked(SKU, () -> sales.transactional(SKU, () -> sql.update(Site.sale("strict", SKU))));

        assertThat(sql.queryForObject("SELECT sold FROM strict WHERE sku = ?", Long.class, SKU))
                .isEqualTo(2);
        TestTransaction.end();
        assertThat(Site.shared("main").sold("strict", SKU)).isZero();
    }

    @Test
    void writesAfterAReadOfTheSameLock(@Autowired BlockingLockClient locks, @Autowired DataSource source) {
        JdbcTemplate sql = new JdbcTemplate(source);
        LockRequest price = LockRequest.of("price:" + SKU);

        locks.runWithLock(price.permits(1, 2), _ -> sql.queryForList("SELECT * FROM plain"));
        int written = locks.withLock(price.permits(2, 2), _ -> sql.update(Site.sale("plain", SKU)));

        assertThat(written).isOne();
    }

    @Test
    void locksInsideTheApplicationsOwnTransaction(@Autowired Sales sales, @Autowired DataSource source) {
        JdbcTemplate sql = new JdbcTemplate(source);

        sales.inTransaction(() -> {
            sql.update(Site.sale("plain", SKU));
            sales.locked(SKU, () -> sql.update(Site.sale("strict", SKU)));
        });

        assertThat(sql.queryForObject("SELECT sold FROM strict WHERE sku = ?", Long.class, SKU))
                .isOne();
    }
}
