package io.reactivelock.spring.entities;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.spring.Locked;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.ToIntFunction;
import javax.cache.annotation.CacheResult;
import javax.cache.annotation.CacheValue;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.CacheNamespace;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.session.SqlSessionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.mybatis.spring.SqlSessionFactoryBean;
import org.mybatis.spring.SqlSessionTemplate;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.Environment;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.data.annotation.Id;
import org.springframework.data.jdbc.core.JdbcAggregateOperations;
import org.springframework.data.jdbc.repository.config.AbstractJdbcConfiguration;
import org.springframework.data.relational.core.mapping.Table;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Neither a cache nor an argument of Spring Data JDBC gives a blocking holder an outdated row to save. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
class BlockingCachesAndArgumentsTest {
    private ConfigurableApplicationContext context;
    private JdbcTemplate sql;
    private Shelf shelf;
    private StandardShelf standard;
    private Sales sales;
    private String sku;

    @Table("item")
    record Item(@Id String sku, int sold) {}

    @CacheNamespace
    interface Items {
        @Select("SELECT sold FROM item WHERE sku = #{sku}")
        int sold(String sku);
    }

    static class Shelf {
        private final JdbcTemplate sql;

        Shelf(JdbcTemplate sql) {
            this.sql = sql;
        }

        public int read(String sku) {
            return sql.queryForList("SELECT sold FROM item WHERE sku = ?", Integer.class, sku).stream()
                    .mapToInt(sold -> sold == null ? 0 : sold)
                    .sum();
        }

        @Cacheable("sold")
        public int sold(String sku) {
            return read(sku);
        }

        @Cacheable(cacheNames = "synchronized", cacheManager = "second", sync = true)
        public int soldInSync(String sku) {
            return read(sku);
        }

        @Cacheable("sold")
        public CompletableFuture<Integer> soldLater(String sku) {
            return CompletableFuture.completedFuture(read(sku));
        }

        @Cacheable("constant")
        public int constant(String sku) {
            return read(sku);
        }

        @Cacheable("attempts")
        public int attempts(String user) {
            return 0;
        }

        @CachePut(cacheNames = "attempts", key = "#p0")
        public int countAttempt(String user, int attempts) {
            return attempts + read(user);
        }

        /** Leaves it to the caller to load and put the item. */
        @Cacheable("items")
        public Optional<Item> cachedItem(String sku) {
            return Optional.empty();
        }

        @CachePut(cacheNames = "items", key = "#p0.sku")
        public Item cacheItem(Item item) {
            return item;
        }

        @Locked("item:#{#sku}")
        @Cacheable("sold")
        public int locked(String sku) {
            return read(sku);
        }

        @CachePut(cacheNames = "sold", key = "#p0")
        @CacheEvict(cacheNames = "synchronized", cacheManager = "second", key = "#p0")
        public int store(String sku, int sold) {
            sql.update("UPDATE item SET sold = ? WHERE sku = ?", sold, sku);
            return sold;
        }
    }

    /** Has the annotations of JCache. */
    static class StandardShelf {
        private final Shelf shelf;

        StandardShelf(Shelf shelf) {
            this.shelf = shelf;
        }

        @CacheResult(cacheName = "standard")
        public int sold(String sku) {
            return shelf.read(sku);
        }

        @CacheResult(cacheName = "standard", exceptionCacheName = "failures")
        public int soldIfAny(String sku) {
            return 1 / shelf.read(sku);
        }

        @CacheResult(cacheName = "standard")
        public int attempts(String user) {
            return 0;
        }

        @CacheResult
        public int constant(String sku) {
            return shelf.read(sku);
        }

        @CacheResult(cacheName = "refreshed")
        public int refreshed(String sku) {
            return shelf.read(sku);
        }

        @CacheResult(cacheName = "refreshed", skipGet = true)
        public int refresh(String sku) {
            return shelf.read(sku);
        }

        @javax.cache.annotation.CachePut(cacheName = "standard")
        public void put(String key, @CacheValue int value) {}
    }

    static class Sales {
        @Locked("item:#{#sku}")
        public int locked(String sku, IntSupplier work) {
            return work.getAsInt();
        }

        @Locked(name = "item:#{#sku}", fenced = Locked.Fencing.FALSE)
        public int unfenced(String sku, IntSupplier work) {
            return work.getAsInt();
        }

        @Locked("#{#name}")
        public void with(String name, Item item, Runnable work) {
            work.run();
        }

        @Locked("item:#{#item.sku}")
        @Transactional
        public void sell(Item item, JdbcAggregateOperations items) {
            items.update(new Item(item.sku(), item.sold() + 1));
        }
    }

    /** Evicts a cache that no annotation names. */
    record Evictions(CacheManager caches) {}

    @Configuration(proxyBeanMethods = false)
    @EnableCaching
    @EnableAutoConfiguration(
            excludeName = {
                "org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration",
                "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration"
            })
    static class Beans extends AbstractJdbcConfiguration {
        @Override
        protected List<String> getMappingBasePackages() {
            return List.of();
        }

        @Bean
        HikariDataSource dataSource(Environment environment) {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(environment.getRequiredProperty("url"));
            return pool;
        }

        @Bean
        JdbcTemplate sql(DataSource pool) {
            return new JdbcTemplate(pool);
        }

        @Bean
        NamedParameterJdbcTemplate namedSql(DataSource pool) {
            return new NamedParameterJdbcTemplate(pool);
        }

        @Bean
        JdbcTransactionManager transactionManager(DataSource pool) {
            return new JdbcTransactionManager(pool);
        }

        @Bean
        SqlSessionFactoryBean myBatis(DataSource pool) {
            SqlSessionFactoryBean factory = new SqlSessionFactoryBean();
            factory.setDataSource(pool);
            return factory;
        }

        /** Has a factory of its own, which is not a bean. */
        @Bean
        SqlSessionTemplate template(DataSource pool) throws Exception {
            return new SqlSessionTemplate(myBatis(pool).getObject());
        }

        /** Like a Redis cache, these caches answer with a future. It stays pending for a key that they have. */
        @Bean
        @Primary
        CacheManager first() {
            return new ConcurrentMapCacheManager() {
                @Override
                protected Cache createConcurrentMapCache(String name) {
                    return new ConcurrentMapCache(name) {
                        @Override
                        public CompletableFuture<?> retrieve(Object key) {
                            return get(key) == null
                                    ? CompletableFuture.completedFuture(null)
                                    : new CompletableFuture<>();
                        }
                    };
                }
            };
        }

        @Bean
        CacheManager second() {
            return new ConcurrentMapCacheManager();
        }
    }

    private static SpringApplicationBuilder application(String url) {
        return new SpringApplicationBuilder(Beans.class, Shelf.class, StandardShelf.class, Sales.class)
                .web(WebApplicationType.NONE)
                .properties(
                        "url=" + url,
                        "spring.main.banner-mode=off",
                        "reactive-lock.defaults.lease-time=10m",
                        "reactive-lock.defaults.wait-time=2m",
                        "reactive-lock.jdbc.reply-timeout=2m");
    }

    @BeforeAll
    void start() {
        context = application(EntityFlowsTest.newDatabase()).run();
        sql = context.getBean(JdbcTemplate.class);
        shelf = context.getBean(Shelf.class);
        standard = context.getBean(StandardShelf.class);
        sales = context.getBean(Sales.class);
        sql.execute("CREATE TABLE item (sku text PRIMARY KEY, sold int NOT NULL)");
    }

    @AfterAll
    void stop() {
        context.close();
    }

    @BeforeEach
    void insertItem() {
        sku = UUID.randomUUID().toString();
        sql.update("INSERT INTO item VALUES (?, 0)", sku);
    }

    /** Caches the row, and then changes it as another instance would. */
    private IntSupplier outdated(ToIntFunction<String> finder) {
        assertThat(finder.applyAsInt(sku)).isZero();
        sql.update("UPDATE item SET sold = 1 WHERE sku = ?", sku);
        return () -> finder.applyAsInt(sku);
    }

    private void assertOnlyFencedHoldersMiss(IntSupplier read) {
        BlockingLockClient locks = context.getBean(BlockingLockClient.class);

        assertThat(sales.locked(sku, read)).isOne();
        assertThat(locks.<Integer, RuntimeException>withLock(LockRequest.of(sku), lease -> read.getAsInt()))
                .isOne();
        assertThat(sales.unfenced(sku, read)).isZero();
        assertThat(read.getAsInt()).isZero();
    }

    @Test
    void aHolderMissesACacheThatIsUpdated() {
        assertOnlyFencedHoldersMiss(outdated(shelf::sold));
    }

    @Test
    void aHolderMissesASynchronizedCacheOfAnotherManager() {
        assertOnlyFencedHoldersMiss(outdated(shelf::soldInSync));
    }

    @Test
    void aPendingLookupLeavesTheMethodOnTheHoldersThread() {
        IntSupplier read = outdated(shelf::sold);

        assertThat(sales.locked(sku, () -> shelf.soldLater(sku).getNow(-1))).isOne();
        assertThat(read.getAsInt()).isZero();
    }

    @Test
    void aHolderStoresTheRealMissOfAFuture() {
        sales.locked(sku, () -> shelf.soldLater(sku).getNow(-1));
        sql.update("UPDATE item SET sold = 1 WHERE sku = ?", sku);

        assertThat(shelf.sold(sku)).isZero();
    }

    @Test
    void aHolderMissesAMapperCache() {
        SqlSessionFactory factory = context.getBean(SqlSessionFactory.class);
        factory.getConfiguration().addMapper(Items.class);

        assertOnlyFencedHoldersMiss(outdated(new SqlSessionTemplate(factory).getMapper(Items.class)::sold));
    }

    @Test
    void aHolderMissesTheMapperCacheOfATemplate() {
        SqlSessionTemplate template = context.getBean(SqlSessionTemplate.class);
        template.getConfiguration().addMapper(Items.class);

        assertOnlyFencedHoldersMiss(outdated(template.getMapper(Items.class)::sold));
    }

    @Test
    void aHolderMissesAJCacheResultThatIsUpdated() {
        assertOnlyFencedHoldersMiss(outdated(standard::sold));
    }

    @Test
    void aHolderMissesAJCacheResultThatSkipGetRefreshes() {
        assertOnlyFencedHoldersMiss(outdated(standard::refreshed));
    }

    @Test
    void aHolderMissesACachedException() {
        assertThatThrownBy(() -> standard.soldIfAny(sku)).isInstanceOf(ArithmeticException.class);
        sql.update("UPDATE item SET sold = 1 WHERE sku = ?", sku);

        assertThatThrownBy(() -> standard.soldIfAny(sku)).isInstanceOf(ArithmeticException.class);
        assertThat(sales.locked(sku, () -> standard.soldIfAny(sku))).isOne();
    }

    @Test
    void aHolderHitsTheOtherJCacheResults() {
        standard.put(sku, 3);

        assertThat(sales.locked(sku, () -> standard.attempts(sku))).isEqualTo(3);
        assertThat(sales.locked(sku, outdated(standard::constant))).isZero();
    }

    @Test
    void theJCacheValueOfAFailedCallIsEvicted() {
        assertThatThrownBy(() -> sales.locked(sku, () -> {
                    standard.put(sku, 5);
                    throw new ArithmeticException();
                }))
                .isInstanceOf(ArithmeticException.class);

        assertThat(standard.sold(sku)).isZero();
    }

    @Test
    void aHolderHitsACacheOfConstantData() {
        assertThat(sales.locked(sku, outdated(shelf::constant))).isZero();
    }

    @Test
    void failedHoldersCountInACacheWithoutRows() {
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(() -> sales.locked(sku, () -> {
                        shelf.countAttempt(sku, shelf.attempts(sku) + 1);
                        throw new ArithmeticException();
                    }))
                    .isInstanceOf(ArithmeticException.class);
        }

        assertThat(shelf.attempts(sku)).isEqualTo(3);
    }

    @Test
    void aHolderMissesAnEntityThatItsCallerLoads() {
        shelf.cacheItem(load());

        assertThat(sales.locked(sku, () -> shelf.cachedItem(sku).isPresent() ? 1 : 0))
                .isZero();
        assertThat(shelf.cachedItem(sku)).isPresent();
    }

    @Test
    void aHolderStoresARealMiss() {
        sales.locked(sku, () -> shelf.sold(sku) + shelf.soldInSync(sku));
        sql.update("UPDATE item SET sold = 1 WHERE sku = ?", sku);

        assertThat(shelf.sold(sku)).isZero();
        assertThat(shelf.soldInSync(sku)).isZero();
    }

    @Test
    void noCacheIsConstantIfTheApplicationUsesItsManager() {
        try (var other = application(context.getEnvironment().getRequiredProperty("url"))
                .sources(Evictions.class)
                .run()) {
            IntSupplier read = outdated(other.getBean(Shelf.class)::constant);

            assertThat(other.getBean(Sales.class).locked(sku, read)).isOne();
        }
    }

    @Test
    void theLockedMethodItselfHitsUnlessAnotherHolderCallsIt() {
        IntSupplier read = outdated(shelf::locked);

        assertThat(read.getAsInt()).isZero();
        assertThat(sales.locked("other" + sku, read)).isOne();
    }

    @Test
    void theValueOfASuccessfulHolderStays() {
        sales.locked(sku, () -> shelf.store(sku, 5));
        sql.update("UPDATE item SET sold = 6 WHERE sku = ?", sku);

        assertThat(shelf.sold(sku)).isEqualTo(5);
    }

    @Test
    void theValuesOfARolledBackTransactionAreEvicted() {
        TransactionTemplate transactions = new TransactionTemplate(context.getBean(JdbcTransactionManager.class));

        sales.locked(sku, () -> {
            transactions.executeWithoutResult(transaction -> {
                shelf.store(sku, 5);
                assertThat(shelf.constant(sku)).isEqualTo(5);
                transaction.setRollbackOnly();
            });
            return 0;
        });

        assertThat(shelf.sold(sku)).isZero();
        assertThat(shelf.constant(sku)).isZero();
    }

    @Test
    void theValueOfAFailedCallIsEvicted() {
        assertThatThrownBy(() -> sales.locked(sku, () -> {
                    shelf.store(sku, 5);
                    throw new ArithmeticException();
                }))
                .isInstanceOf(ArithmeticException.class);
        sql.update("UPDATE item SET sold = 6 WHERE sku = ?", sku);

        assertThat(shelf.sold(sku)).isEqualTo(6);
    }

    @Test
    void aSharedCacheHitsButKeepsNoValueOfAFailedCall() {
        try (var other = application(context.getEnvironment().getRequiredProperty("url"))
                .run("--reactive-lock.hibernate.bypass-cache=false")) {
            Shelf shared = other.getBean(Shelf.class);
            Sales holders = other.getBean(Sales.class);
            SqlSessionFactory factory = other.getBean(SqlSessionFactory.class);
            factory.getConfiguration().addMapper(Items.class);
            Items mapper = new SqlSessionTemplate(factory).getMapper(Items.class);
            assertThat(holders.locked(sku, outdated(shared::sold))).isZero();

            assertThatThrownBy(() -> holders.locked(sku, () -> {
                        shared.store(sku, 5);
                        mapper.sold(sku);
                        throw new ArithmeticException();
                    }))
                    .isInstanceOf(ArithmeticException.class);
            sql.update("UPDATE item SET sold = 0 WHERE sku = ?", sku);

            assertThat(shared.sold(sku)).isZero();
            assertThat(holders.locked(sku, outdated(mapper::sold))).isZero();
        }
    }

    @Test
    void checksTheRetryOfAFailedSave() {
        Item item = load();

        assertRetryIsChecked(item);
    }

    @Test
    void checksTheRetryOfAForwardedArgument() {
        Item item = load();

        sales.with("outer" + sku, item, () -> assertRetryIsChecked(item));
    }

    @Test
    void savesAnArgumentAgainAfterASuccess() {
        Item item = load();
        Runnable saveAndChange = () -> {
            save(item);
            sql.update("UPDATE item SET sold = 3 WHERE sku = ?", sku);
        };

        sales.with("outer" + sku, item, () -> {
            sales.with(sku, item, saveAndChange);
            sales.with(sku, item, saveAndChange);
        });
        sales.with(sku, item, () -> save(item));

        assertThat(shelf.read(sku)).isZero();
    }

    private void assertRetryIsChecked(Item item) {
        assertThatThrownBy(() -> sales.with(sku, item, () -> {
                    save(item);
                    throw new ArithmeticException();
                }))
                .isInstanceOf(ArithmeticException.class);
        sql.update("UPDATE item SET sold = 1 WHERE sku = ?", sku);

        assertThatThrownBy(() -> sales.with(sku, item, () -> save(item)))
                .hasStackTraceContaining("'sold' has another value in the database");
        assertThat(shelf.read(sku)).isOne();
    }

    private Item load() {
        return context.getBean(JdbcAggregateOperations.class)
                .findAllById(List.of(sku), Item.class)
                .get(0);
    }

    private void save(Item item) {
        context.getBean(JdbcAggregateOperations.class).update(item);
    }

    @Test
    void savesAnArgumentOnlyIfItsRowIsUnchanged() {
        JdbcAggregateOperations items = context.getBean(JdbcAggregateOperations.class);
        Item first = items.findAllById(List.of(sku), Item.class).get(0);
        Item second = items.findAllById(List.of(sku), Item.class).get(0);

        sales.sell(first, items);

        assertThatThrownBy(() -> sales.sell(second, items))
                .hasStackTraceContaining(OptimisticLockingFailureException.class.getName())
                .hasStackTraceContaining("'sold' has another value in the database; pass the ID");
        assertThat(shelf.read(sku)).isOne();

        sales.sell(new Item(sku, 7), items);
        assertThat(shelf.read(sku)).as("a request body overwrites the row").isEqualTo(8);
    }
}
