package io.reactivelock.spring.shapes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.AdvanceLog;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mockito.Mockito;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ComponentScan.Filter;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.FilterType;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.data.annotation.Id;
import org.springframework.data.annotation.Version;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.RedisHash;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.repository.configuration.EnableRedisRepositories;
import org.springframework.data.repository.CrudRepository;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.core.publisher.Mono;

/** Startup judges a fenced method by the stores of its bean, in an application that has both kinds of pool. (E23) */
@Tag("full")
class ReachableStoresTest {
    private static final String LAZY = "spring.main.lazy-initialization=true";

    @AutoClose
    private final Shops shops = new Shops();

    private final Site main = Site.shared("main");

    static class Clients {
        /** Spring Boot adds such an edge for each database initializer. */
        @Bean
        @DependsOn("connectionFactory")
        JdbcTemplate jdbc(DataSource pool) {
            return new JdbcTemplate(pool);
        }

        @Bean
        DatabaseClient r2dbc(ConnectionFactory pool) {
            return DatabaseClient.create(pool);
        }
    }

    /** It never connects, because startup sends no command. */
    @EnableRedisRepositories(
            considerNestedRepositories = true,
            includeFilters =
                    @Filter(
                            type = FilterType.ASSIGNABLE_TYPE,
                            classes = {Stocks.class, Orders.class}))
    static class OnRedis {
        @Bean
        LettuceConnectionFactory redis() {
            return new LettuceConnectionFactory();
        }

        @Bean
        StringRedisTemplate redisTemplate(LettuceConnectionFactory redis) {
            return new StringRedisTemplate(redis);
        }
    }

    @RedisHash
    record Stock(@Id String sku) {}

    @RedisHash
    record Order(@Id String id, @Version long version) {}

    interface Stocks extends CrudRepository<Stock, String> {
        default int total() {
            return (int) count();
        }

        default void refill() {
            save(new Stock("apple"));
        }
    }

    interface Orders extends CrudRepository<Order, String> {}

    record Ledger(JdbcTemplate sql) {
        int book() {
            return sql.update("DELETE FROM sale");
        }
    }

    record Warehouse(Stocks stocks) {
        Optional<Stock> find() {
            return stocks.findById("apple");
        }

        void store() {
            List.of(new Stock("apple")).forEach(stocks::save);
        }
    }

    interface Shelf {
        Mono<Void> sell();
    }

    static class JdbcInMono {
        private final ObjectProvider<Ledger> ledger;

        JdbcInMono(ObjectProvider<Ledger> ledger) {
            this.ledger = ledger;
        }

        @Locked("item")
        public Mono<Integer> sell() {
            return Mono.fromCallable(() -> ledger.getObject().book());
        }
    }

    static class BlocksOnR2dbc {
        private final DatabaseClient sql;

        BlocksOnR2dbc(DatabaseClient sql) {
            this.sql = sql;
        }

        @LeaderOnly("leader")
        public void sell() {
            sql.sql("DELETE FROM sale").then().block();
        }
    }

    static class OnRxJava {
        private final DatabaseClient sql;

        OnRxJava(DatabaseClient sql) {
            this.sql = sql;
        }

        @Locked("item")
        public Flowable<Void> sell() {
            return Flowable.fromPublisher(sql.sql("DELETE FROM sale").then());
        }
    }

    static class WritesToRedis {
        private final Warehouse warehouse;

        WritesToRedis(Warehouse warehouse) {
            this.warehouse = warehouse;
        }

        @Locked("item")
        public void sell() {
            warehouse.store();
        }
    }

    /** Its locked methods use no store that cannot see their leases. */
    static class Careful {
        private final Ledger ledger;
        private final Warehouse warehouse;

        Careful(Ledger ledger, Warehouse warehouse) {
            this.ledger = ledger;
            this.warehouse = warehouse;
        }

        @Locked("item")
        public int book() {
            return ledger.book();
        }

        @Locked("mail")
        public Mono<Boolean> send() {
            return Mono.fromCallable(() -> warehouse.find().isPresent());
        }

        @Locked("mail")
        public Single<String> ping() {
            return Single.just("pong");
        }

        @Locked(name = "cache", fenced = Locked.Fencing.FALSE)
        public Mono<Void> refresh() {
            return Mono.fromRunnable(warehouse::store);
        }
    }

    /** Its locked methods run code that the search cannot follow, but call no store that is unfenced. */
    static class Publishes {
        private final ApplicationEventPublisher events;
        private final Stocks stocks;
        private final Mono<String> token = Mono.just("token");

        Publishes(ApplicationEventPublisher events, Stocks stocks, DatabaseClient unused) {
            this.events = events;
            this.stocks = stocks;
        }

        @Locked("digest")
        public void publish() {
            stocks.findAll().forEach(events::publishEvent);
        }

        @Locked("digest")
        public int call(Supplier<Priced> item) {
            return item.get().price() + stocks.total();
        }

        @Locked("digest")
        public Flowable<String> authorize() {
            return Flowable.fromPublisher(token);
        }
    }

    interface Priced {
        int price();
    }

    static class WritesInADefaultMethod {
        private final Stocks stocks;

        WritesInADefaultMethod(Stocks stocks) {
            this.stocks = stocks;
        }

        @Locked("item")
        public void sell() {
            stocks.refill();
        }
    }

    /** A stale write to a cache loses no update, and the search cannot tell it from one that does. */
    static class CachesInRedis {
        private final Ledger ledger;
        private final Warehouse cache;

        CachesInRedis(Ledger ledger, Warehouse cache) {
            this.ledger = ledger;
            this.cache = cache;
        }

        @Locked("item")
        public void sell() {
            ledger.book();
            cache.store();
        }
    }

    static class Versioned {
        private final Orders orders;

        Versioned(Orders orders) {
            this.orders = orders;
        }

        @Locked("order")
        public Order save(Order order) {
            return orders.save(order);
        }
    }

    /** Reads through JDBC, and writes through R2DBC, which it reaches in a way that Spring does not record. */
    abstract static class Mixed {
        private final Ledger ledger;

        Mixed(Ledger ledger) {
            this.ledger = ledger;
        }

        @Locked("item")
        public Mono<Integer> sell() {
            return Mono.fromCallable(() -> ledger.sql().getFetchSize()).delayUntil(_ -> write());
        }

        abstract Mono<Void> write();
    }

    static class WithProvider extends Mixed {
        private final ObjectProvider<DatabaseClient> sql;

        WithProvider(Ledger ledger, ObjectProvider<DatabaseClient> sql) {
            super(ledger);
            this.sql = sql;
        }

        @Override
        Mono<Void> write() {
            return sql.getObject().sql("DELETE FROM sale").then();
        }
    }

    static class WithLazyProxy extends Mixed {
        private final DatabaseClient sql;

        WithLazyProxy(Ledger ledger, @Lazy DatabaseClient sql) {
            super(ledger);
            this.sql = sql;
        }

        @Override
        Mono<Void> write() {
            return sql.sql("DELETE FROM sale").then();
        }
    }

    static class WithLookup extends Mixed {
        private final BeanFactory beans;

        WithLookup(Ledger ledger, BeanFactory beans) {
            super(ledger);
            this.beans = beans;
        }

        @Override
        Mono<Void> write() {
            return beans.getBean(DatabaseClient.class).sql("DELETE FROM sale").then();
        }
    }

    static class WithMock extends Mixed {
        private final Shelf shelf;

        WithMock(Ledger ledger, Shelf shelf) {
            super(ledger);
            this.shelf = shelf;
        }

        @Override
        Mono<Void> write() {
            return shelf.sell();
        }
    }

    private ConfigurableApplicationContext start(Consumer<GenericApplicationContext> services, String... settings) {
        return Applications.start(
                services.andThen(beans -> {
                    JdbcShop.primary(beans, () -> shops.jdbc.pool(main));
                    R2dbcShop.primary(beans, () -> shops.r2dbc.pool(main));
                    beans.registerBean(LockBackend.class, () -> InMemoryLockBackend.create());
                    beans.getBeanFactory().registerSingleton("shelf", Mockito.mock(Shelf.class));
                    register(Clients.class, OnRedis.class, Ledger.class, Warehouse.class)
                            .accept(beans);
                }),
                settings);
    }

    private static Consumer<GenericApplicationContext> register(Class<?>... services) {
        return beans -> List.of(services).forEach(service -> beans.registerBean(service));
    }

    private void assertFails(Class<?> service, String message, String... settings) {
        assertThatThrownBy(() -> start(register(service), settings).close())
                .hasMessageContainingAll(service.getName() + ".sell is not fenced", message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"unused=true", LAZY})
    void rejectsJdbcInsideAMono(String setting) {
        assertFails(JdbcInMono.class, "its bean uses only [dataSource]", setting);
    }

    @Test
    void rejectsR2dbcInsideABlockingMethod() {
        assertFails(BlocksOnR2dbc.class, "its bean uses only [connectionFactory]");
    }

    @Test
    void rejectsATypeWithoutAReactorContext() {
        assertFails(OnRxJava.class, "its return type has no Reactor Context");
    }

    @ParameterizedTest
    @ValueSource(strings = {"unused=true", LAZY})
    void rejectsAWriteToARepositoryWithoutAVersion(String setting) {
        assertFails(WritesToRedis.class, "it can write through the repository", setting);
    }

    @ParameterizedTest
    @ValueSource(strings = {"unused=true", LAZY})
    void acceptsTheCorrectProgramsThatResembleThem(String setting) {
        Consumer<GenericApplicationContext> services = register(
                Careful.class,
                Publishes.class,
                CachesInRedis.class,
                Versioned.class,
                WithProvider.class,
                WithLazyProxy.class,
                WithLookup.class,
                WithMock.class);
        try (ConfigurableApplicationContext context = start(services, setting)) {
            assertThat(context.getBean(Careful.class).ping().blockingGet()).isEqualTo("pong");
        }
    }

    @Test
    void rejectsAWriteInADefaultMethodOfTheRepository() {
        assertFails(WritesInADefaultMethod.class, "it can write through the repository");
    }

    @Test
    void acceptsAnExcludedPool() {
        try (var context = start(register(JdbcInMono.class), "reactive-lock.fencing.exclude=dataSource")) {
            assertThat(context.isRunning()).isTrue();
        }
    }

    @Test
    void acceptsARepositoryBesideTheGuardOfAnotherStore() {
        try (var context = start(register(WritesToRedis.class)
                .andThen(beans ->
                        beans.registerBean(AdvanceLog.class, AdvanceLog::new, bean -> bean.setPrimary(true))))) {
            assertThat(context.isRunning()).isTrue();
        }
    }
}
