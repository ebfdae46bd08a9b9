package io.reactivelock.spring.starter.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.spring.Locked;
import io.reactivelock.testservers.PostgresServer;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.annotation.Transactional;

/** Runs an application that has only this starter, Boot's starter for JDBC, and a driver. */
class JdbcStarterTest {
    @Test
    void commitsTheSaleOfAHolderAndRejectsThatOfAStaleOne() {
        PostgresServer server = PostgresServer.shared();
        String schema = "shop_" + UUID.randomUUID().toString().replace("-", "");
        String url = "jdbc:postgresql://%s:%d/%s?user=%s&password=%s&currentSchema=%s"
                .formatted(
                        server.host(), server.port(), server.database(), server.username(), server.password(), schema);
        DriverManagerDataSource other = new DriverManagerDataSource(url);
        JdbcTemplate sql = new JdbcTemplate(other);
        sql.execute("CREATE SCHEMA " + schema + "; CREATE TABLE sale (sku text)");

        try (ConfigurableApplicationContext shop = SpringApplication.run(
                Shop.class,
                "--spring.datasource.url=" + url,
                "--reactive-lock.jdbc.reply-timeout=2m",
                "--reactive-lock.defaults.wait-time=2m")) {
            Checkout checkout = shop.getBean(Checkout.class);

            checkout.sell("apple", () -> {});
            assertThatThrownBy(() -> checkout.sell("pear", () -> overtake(JdbcFencingGuard.create(other))))
                    .isInstanceOf(StaleTokenException.class);
        }

        assertThat(sql.queryForList("SELECT sku FROM sale", String.class)).containsExactly("apple");
    }

    private static void overtake(JdbcFencingGuard guard) {
        Lease lease = HeldLock.current().orElseThrow();
        guard.fenceOff(lease.name(), lease.token().value()).block(Duration.ofMinutes(2));
    }

    @EnableAutoConfiguration
    @Import(Checkout.class)
    static class Shop {}

    static class Checkout {
        private final JdbcTemplate sql;

        Checkout(JdbcTemplate sql) {
            this.sql = sql;
        }

        @Locked("item:#{#sku}")
        @Transactional
        void sell(String sku, Runnable beforeCommit) {
            sql.update("INSERT INTO sale VALUES (?)", sku);
            beforeCommit.run();
        }
    }
}
