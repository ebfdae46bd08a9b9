package io.reactivelock.spring.fenced;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryOptions;
import io.r2dbc.spi.Option;
import io.reactivelock.LockClient;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.Fenced;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.LockedAutoConfiguration;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresServer;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ComponentScan;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.FilterType;
import org.springframework.data.annotation.Id;
import org.springframework.data.r2dbc.core.R2dbcEntityTemplate;
import org.springframework.data.r2dbc.repository.Modifying;
import org.springframework.data.r2dbc.repository.Query;
import org.springframework.data.r2dbc.repository.config.EnableR2dbcRepositories;
import org.springframework.data.repository.reactive.ReactiveCrudRepository;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.core.publisher.Mono;

/** Runs one application on two databases. Each repository is fenced in its own, and each lock names its guard. */
@Tag("full")
class TwoDatabasesTest {
    private static final String TAKE = "UPDATE counted SET units = units - 1 WHERE sku = :sku";

    @AutoClose
    private static AnnotationConfigApplicationContext context;

    @Fenced(resource = "'item:' + sku")
    interface StockItems extends ReactiveCrudRepository<Stocks.Counted, String> {
        @Modifying
        @Query(TAKE)
        Mono<Integer> take(String sku);
    }

    @Fenced(resource = "'item:' + sku")
    interface SalesItems extends ReactiveCrudRepository<Stocks.Counted, String> {
        @Modifying
        @Query(TAKE)
        Mono<Integer> take(String sku);
    }

    static class Stocks {
        record Counted(@Id String sku, int units) {}

        private final StockItems stock;
        private final SalesItems sales;

        Stocks(StockItems stock, SalesItems sales) {
            this.stock = stock;
            this.sales = sales;
        }

        @Locked(name = "item:#{#sku}", guard = "stockGuard")
        public Mono<Integer> takeFromStock(String sku) {
            return stock.take(sku);
        }

        @Locked(name = "item:#{#sku}", guard = "salesGuard")
        public Mono<Integer> takeFromSales(String sku) {
            return sales.take(sku);
        }

        @Locked(name = "item:#{#sku}", guard = "stockGuard")
        public Mono<Integer> takeFromSalesUnderTheGuardOfStock(String sku) {
            return sales.take(sku);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration({LockedAutoConfiguration.class, FencedAutoConfiguration.class})
    static class Databases {
        @Bean
        LockClient locks() {
            return LockClient.create(InMemoryLockBackend.create());
        }

        @Bean
        ConnectionFactory stockConnections() {
            return database();
        }

        @Bean
        ConnectionFactory salesConnections() {
            return database();
        }

        @Bean
        R2dbcTransactionManager stockTransactions(ConnectionFactory stockConnections) {
            return new R2dbcTransactionManager(stockConnections);
        }

        @Bean
        R2dbcTransactionManager salesTransactions(ConnectionFactory salesConnections) {
            return new R2dbcTransactionManager(salesConnections);
        }

        @Bean
        R2dbcFencingGuard stockGuard(ConnectionFactory stockConnections) {
            return R2dbcFencingGuard.create(stockConnections);
        }

        @Bean
        R2dbcFencingGuard salesGuard(ConnectionFactory salesConnections) {
            return R2dbcFencingGuard.create(salesConnections);
        }

        @Bean
        R2dbcEntityTemplate stockTemplate(ConnectionFactory stockConnections) {
            return new R2dbcEntityTemplate(stockConnections);
        }

        @Bean
        R2dbcEntityTemplate salesTemplate(ConnectionFactory salesConnections) {
            return new R2dbcEntityTemplate(salesConnections);
        }

        /** Creates a schema that no other test uses. */
        private static ConnectionFactory database() {
            String schema = "d" + UUID.randomUUID().toString().replace("-", "");
            ConnectionFactoryOptions server =
                    ConnectionFactoryOptions.parse(PostgresServer.shared().r2dbcUrl());
            DatabaseClient.create(ConnectionFactories.get(server))
                    .sql("CREATE SCHEMA " + schema)
                    .then()
                    .block(PATIENCE);
            return ConnectionFactories.get(
                    server.mutate().option(Option.valueOf("schema"), schema).build());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableR2dbcRepositories(
            considerNestedRepositories = true,
            includeFilters = @ComponentScan.Filter(type = FilterType.ASSIGNABLE_TYPE, classes = StockItems.class),
            entityOperationsRef = "stockTemplate")
    static class StockRepositories {}

    @Configuration(proxyBeanMethods = false)
    @EnableR2dbcRepositories(
            considerNestedRepositories = true,
            includeFilters = @ComponentScan.Filter(type = FilterType.ASSIGNABLE_TYPE, classes = SalesItems.class),
            entityOperationsRef = "salesTemplate")
    static class SalesRepositories {}

    @BeforeAll
    static void open() {
        context = new AnnotationConfigApplicationContext(
                Databases.class, StockRepositories.class, SalesRepositories.class, Stocks.class);
        for (String name : new String[] {"stock", "sales"}) {
            R2dbcFencingGuard guard = context.getBean(name + "Guard", R2dbcFencingGuard.class);
            guard.createSchema().block(PATIENCE);
            database(name)
                    .sql("CREATE TABLE counted (sku text PRIMARY KEY, units int NOT NULL)")
                    .then()
                    .block(PATIENCE);
            database(name)
                    .sql("INSERT INTO counted VALUES ('a', 5), ('b', 5)")
                    .then()
                    .block(PATIENCE);
            guard.enforce("counted", "'item:' || sku").block(PATIENCE);
        }
    }

    private static DatabaseClient database(String name) {
        return context.getBean(name + "Template", R2dbcEntityTemplate.class).getDatabaseClient();
    }

    private static int units(String name, String sku) {
        return database(name)
                .sql("SELECT units FROM counted WHERE sku = '" + sku + "'")
                .map(row -> row.get(0, Integer.class))
                .one()
                .blockOptional(PATIENCE)
                .orElseThrow();
    }

    @Test
    void eachRepositoryIsFencedInItsOwnDatabase() {
        Stocks stocks = context.getBean(Stocks.class);

        assertThat(stocks.takeFromStock("a").block(PATIENCE)).isOne();
        assertThat(units("stock", "a")).isEqualTo(4);
        assertThat(units("sales", "a")).isEqualTo(5);

        assertThat(stocks.takeFromSales("a").block(PATIENCE)).isOne();
        assertThat(units("stock", "a")).isEqualTo(4);
        assertThat(units("sales", "a")).isEqualTo(4);
    }

    @Test
    void aLeaseAdvancesInEachDatabaseThatItTouches() {
        assertThat(context.getBean(Stocks.class)
                        .takeFromSalesUnderTheGuardOfStock("b")
                        .block(PATIENCE))
                .isOne();
        assertThat(units("sales", "b")).isEqualTo(4);
    }
}
