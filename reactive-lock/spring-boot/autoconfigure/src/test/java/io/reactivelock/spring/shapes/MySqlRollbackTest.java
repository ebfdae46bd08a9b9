package io.reactivelock.spring.shapes;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.spring.shapes.JdbcShop.Sales;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.transaction.annotation.Transactional;

/** A test that Spring rolls back reads at MySQL's default isolation, and so has a snapshot before each lock. */
@SpringJUnitConfig(MySqlRollbackTest.Beans.class)
@TestPropertySource(properties = "reactive-lock.store=memory")
@Transactional
@DirtiesContext
@Tag("nightly")
class MySqlRollbackTest {
    @Configuration(proxyBeanMethods = false)
    static class Beans extends RollbackTest.Beans {
        @Bean
        @Override
        DataSource dataSource() {
            HikariDataSource pool = new HikariDataSource();
            pool.setDataSource(Site.sharedOnMySql("main").driver());
            return pool;
        }
    }

    @Test
    void acceptsAMethodThatLocksFirstInItsOwnTransaction(@Autowired Sales sales, @Autowired DataSource source) {
        JdbcTemplate sql = new JdbcTemplate(source);
        String sku = Site.newSku();
        String count = "SELECT count(*) FROM strict WHERE sku = ?";
        assertThat(sql.queryForObject(count, Long.class, sku)).isZero();

        sales.inTransaction(() -> sales.locked(sku, () -> sql.update("INSERT INTO strict VALUES (?, 1)", sku)));

        assertThat(sql.queryForObject(count, Long.class, sku)).isOne();
    }
}
