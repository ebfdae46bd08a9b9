package io.reactivelock.spring.jdbc;

import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresServer;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.hibernate.CacheMode;
import org.hibernate.Session;
import org.hibernate.annotations.NamedQuery;
import org.hibernate.annotations.NaturalId;
import org.hibernate.annotations.NaturalIdCache;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

@ExtendWith(OutputCaptureExtension.class)
@Tag("full")
class JpaOnPostgresTest extends JpaContract {
    @Override
    String newDatabase() {
        PostgresServer server = PostgresServer.shared();
        String schema = "shop_" + UUID.randomUUID().toString().replace("-", "");
        String url = "jdbc:postgresql://%s:%d/%s?user=%s&password=%s&currentSchema=%s"
                .formatted(
                        server.host(), server.port(), server.database(), server.username(), server.password(), schema);
        new JdbcTemplate(new DriverManagerDataSource(url)).execute("CREATE SCHEMA " + schema);
        return url;
    }

    @Test
    void anUnfencedMethodCreatesNoFence() {
        sales.lockUnfenced("unfenced", () -> {});

        assertThat(other.queryForList("SELECT resource FROM fencing_guard", String.class))
                .doesNotContain("item:unfenced");
    }

    @Test
    void findReportsALostConnectionInsteadOfAMissingRow() {
        JdbcTemplate sql = new JdbcTemplate(context.getBean(DataSource.class));
        var entities =
                SharedEntityManagerCreator.createSharedEntityManager(context.getBean(EntityManagerFactory.class));
        TransactionTemplate transaction = new TransactionTemplate(context.getBean(JpaTransactionManager.class));
        Runnable findInAnOutage = () -> transaction.executeWithoutResult(_ -> {
            Integer session = sql.queryForObject("SELECT pg_backend_pid()", Integer.class);
            other.queryForList("SELECT pg_terminate_backend(?, 120000)", session);
            assertThat(entities.find(JpaShop.Stock.class, "lost")).isNotNull();
        });

        assertThatThrownBy(() -> sales.insert("lost", findInAnOutage))
                .isInstanceOfSatisfying(
                        FencingGuardException.class,
                        failure -> assertThat(failure.kind()).isEqualTo(FencingGuardException.Kind.TRANSIENT));
    }

    @Test
    void thePoolEvictsAFencedConnection() throws SQLException {
        HikariDataSource pool = context.getBean(HikariDataSource.class);
        try (Connection connection = pool.getConnection()) {
            Connection physical = (Connection) connection.unwrap(PGConnection.class);

            pool.evictConnection(connection);

            waitUntil("the connection is closed", physical::isClosed);
        }
    }

    @Test
    void explainsEachMissingSchema(CapturedOutput output) {
        assertThatThrownBy(() -> application(newDatabase()).run("--reactive-lock.fencing.initialize-schema=never"));
        assertThat(output).contains("The schema of the fencing guard is missing");

        assertThatThrownBy(() -> application(newDatabase()).run("--reactive-lock.jdbc.initialize-schema=never"));
        assertThat(output).contains("The schema of the locks is missing");
    }

    @Test
    void enforcesATableThatJpaHasCreated() {
        try (ConfigurableApplicationContext context =
                application(newDatabase()).run("--reactive-lock.fencing.enforce.stock='item:' || sku")) {
            JdbcTemplate sql = new JdbcTemplate(context.getBean(DataSource.class));
            String insert = "INSERT INTO stock (sku, sold) VALUES ('a', 0)";

            assertThatThrownBy(() -> sql.update(insert)).hasMessageContaining("did not pass the guard");
            context.getBean(JpaShop.Sales.class).insert("a", () -> sql.update(insert));
            context.getBean(JpaShop.Sales.class).sell("a", () -> {});

            assertThat(sql.queryForObject("SELECT sold FROM stock", Integer.class))
                    .isOne();
        }
    }

    static class TwoPools {
        @Bean
        DataSource orders(Environment settings) {
            return new DriverManagerDataSource(settings.getRequiredProperty("url"));
        }

        @Bean
        DataSource reports(Environment settings) {
            return orders(settings);
        }
    }

    static class PrimaryPool {
        @Bean
        @Primary
        DataSource front(@Qualifier("orders") DataSource orders) {
            return new LazyConnectionDataSourceProxy(orders);
        }
    }

    @Test
    void neverLeavesAPoolUnfencedSilently(CapturedOutput output) {
        SpringApplicationBuilder withoutJpa = new SpringApplicationBuilder(
                        TwoPools.class, InMemoryLocks.class, Boot.class)
                .web(WebApplicationType.NONE)
                .properties("url=" + newDatabase());
        withoutJpa.run().close();
        assertThat(output).contains("Not fenced: [orders, reports], because its database lacks the guard's schema");

        application(newDatabase(), TwoPools.class, PrimaryPool.class).run().close();
        assertThat(output).containsPattern("Fenced pools: \\[(orders|dataSource|reports|, ){5}]");
    }

    static class InMemoryLocks {
        @Bean
        LockBackend backend() {
            return InMemoryLockBackend.create();
        }
    }

    @Test
    void keepsItsLocksInMemoryOnAnInMemoryDatabase(CapturedOutput output) {
        try (ConfigurableApplicationContext context =
                application("jdbc:h2:mem:" + UUID.randomUUID()).run()) {
            JdbcTemplate sql = new JdbcTemplate(context.getBean(DataSource.class));
            context.getBean(JpaShop.Sales.class)
                    .insert("a", () -> sql.update("INSERT INTO stock (sku, sold) VALUES ('a', 0)"));

            assertThat(sql.queryForObject("SELECT count(*) FROM stock", Integer.class))
                    .isOne();
            assertThat(output).contains("Not fenced: [dataSource], because its database is in the memory");
        }
    }

    static class EarlyFactory {
        @Bean
        static BeanPostProcessor dependent(EntityManagerFactory factory) {
            return new BeanPostProcessor() {};
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyCodeUnderALockBypassesTheSecondLevelCache(boolean bypass) {
        try (ConfigurableApplicationContext context = application(newDatabase(), EarlyFactory.class)
                .run("--cache=ALL", "--reactive-lock.hibernate.bypass-cache=" + bypass)) {
            JpaShop.Sales shop = context.getBean(JpaShop.Sales.class);
            EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
            EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
            TransactionTemplate transaction = new TransactionTemplate(context.getBean(JpaTransactionManager.class));
            JdbcTemplate sql = new JdbcTemplate(context.getBean(DataSource.class));
            List<Integer> reads = new ArrayList<>();
            Runnable read = () -> {
                entities.clear();
                reads.add(entities.find(JpaShop.Stock.class, "a").sold);
                assertThat(entities.getProperties()).containsKey("shop.initialized");
            };
            Runnable readEachWay = () -> {
                shop.lockUnfenced("a", read);
                read.run();
                context.getBean(BlockingLockClient.class).withLock(LockRequest.of("a"), lease -> {
                    transaction.executeWithoutResult(status -> read.run());
                    return true;
                });
                read.run();
            };
            sql.update("INSERT INTO stock (sku, sold) VALUES ('a', 0)");
            entities.find(JpaShop.Stock.class, "a");
            sql.update("UPDATE stock SET sold = 1");

            readEachWay.run();
            try (EntityManager openInView = factory.createEntityManager()) {
                TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(openInView));
                readEachWay.run();
                Session session = openInView.unwrap(Session.class);
                session.setCacheMode(CacheMode.IGNORE);
                shop.lockUnfenced("a", () -> assertThat(session.getCacheMode()).isEqualTo(CacheMode.IGNORE));
            } finally {
                TransactionSynchronizationManager.unbindResource(factory);
            }

            int locked = bypass ? 1 : 0;
            assertThat(reads).containsExactly(locked, 0, locked, 0, locked, 0, locked, 0);
        }
    }

    @Entity(name = "Label")
    @NaturalIdCache
    @NamedQuery(name = "labels", query = "from Label")
    static class Label {
        @Id
        int id;

        @NaturalId
        String name = "";
    }

    @Test
    void cachedReadsThatNoSessionCanBypassFailStartup() {
        String url = newDatabase();
        String[] settings = {"--cache=ALL", "--entity=" + Label.class.getName()};

        assertThatThrownBy(() -> application(url).run(settings).close())
                .hasStackTraceContaining("the natural IDs of [" + Label.class.getName())
                .hasStackTraceContaining("The named queries [labels]");
        try (ConfigurableApplicationContext context = application(url)
                .properties("reactive-lock.hibernate.bypass-cache=false")
                .run(settings)) {
            assertThat(context.isActive()).isTrue();
        }
    }
}
