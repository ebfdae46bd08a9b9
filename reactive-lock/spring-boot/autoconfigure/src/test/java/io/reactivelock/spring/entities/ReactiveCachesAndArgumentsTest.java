package io.reactivelock.spring.entities;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.spring.Locked;
import io.reactivelock.testservers.PostgresServer;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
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
import org.springframework.cache.interceptor.KeyGenerator;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.data.annotation.Id;
import org.springframework.data.r2dbc.core.R2dbcEntityOperations;
import org.springframework.data.relational.core.mapping.Table;
import org.springframework.data.relational.core.query.Criteria;
import org.springframework.data.relational.core.query.Query;
import org.springframework.test.web.reactive.server.WebTestClient;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.util.Assert;
import org.springframework.web.reactive.function.server.RouterFunction;
import org.springframework.web.reactive.function.server.RouterFunctions;
import org.springframework.web.reactive.function.server.ServerResponse;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.ContextView;

/** Neither a cache nor an argument of Spring Data R2DBC gives a reactive holder an outdated row to save. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
class ReactiveCachesAndArgumentsTest {
    private static final ScopedValue<String> TENANT = ScopedValue.newInstance();

    private ConfigurableApplicationContext context;
    private R2dbcEntityOperations items;
    private Shelf shelf;
    private Sales sales;
    private String sku;

    @Table("cached_item")
    record Item(@Id String sku, int sold) {}

    static class Shelf {
        private final R2dbcEntityOperations items;
        private final AtomicInteger stores = new AtomicInteger();
        private final AtomicInteger logins = new AtomicInteger();
        private final Queue<Boolean> hadLease = new ConcurrentLinkedQueue<>();

        Shelf(R2dbcEntityOperations items) {
            this.items = items;
        }

        public Mono<Item> find(String sku) {
            return items.selectOne(Query.query(Criteria.where("sku").is(sku)), Item.class);
        }

        @Cacheable("sold")
        public Mono<Integer> sold(String sku) {
            return find(sku).map(Item::sold);
        }

        @Cacheable(cacheNames = "sold", key = "'all' + #p0")
        public Flux<Integer> allSold(String sku) {
            return find(sku).map(Item::sold).flux();
        }

        @Cacheable(cacheNames = "sold", sync = true)
        public Mono<Integer> soldInSync(String sku) {
            return find(sku).map(Item::sold).transformDeferredContextual(this::recordLease);
        }

        @CacheEvict(cacheNames = "sold", key = "#p0")
        public Flux<Integer> evict(String sku) {
            return find(sku)
                    .map(Item::sold)
                    .transformDeferredContextual(this::recordLease)
                    .flux();
        }

        private Mono<Integer> recordLease(Mono<Integer> query, ContextView context) {
            hadLease.add(!FencedLeases.anywhere(context).isEmpty());
            return query;
        }

        public Queue<Boolean> hadLease() {
            return hadLease;
        }

        @Cacheable(cacheNames = "tenants", keyGenerator = "byTenant")
        public Mono<String> ofTenant(String sku) {
            return find(sku).map(Item::sku);
        }

        @Cacheable(cacheNames = "tenants", keyGenerator = "byTenant", sync = true)
        public Mono<String> ofTenantInSync(String sku) {
            return find(sku).map(Item::sku);
        }

        @Cacheable(cacheNames = "sold", keyGenerator = "byTenant", sync = true)
        public Mono<String> ofCurrentTenant() {
            return find(TENANT.orElse("none")).map(Item::sku);
        }

        /** Needs the invocation, as an aspect does. */
        @Cacheable("sold")
        public Mono<Integer> advised(String sku) {
            Object argument = ExposeInvocationInterceptor.currentInvocation().getArguments()[0];
            return find(String.valueOf(argument)).map(Item::sold);
        }

        @Cacheable(cacheNames = "sold", key = "'token' + #p0", sync = true)
        public Mono<Integer> token(String user) {
            return Mono.fromCallable(logins::incrementAndGet);
        }

        @Cacheable("constant")
        public Mono<Integer> constant(String sku) {
            return find(sku).map(Item::sold);
        }

        @Locked("item:#{#sku}")
        @Cacheable("sold")
        public Mono<Integer> locked(String sku) {
            return find(sku).map(Item::sold);
        }

        @CachePut(cacheNames = "sold", key = "#p0")
        public Mono<Integer> store(String sku, int sold) {
            stores.incrementAndGet();
            return items.update(new Item(sku, sold)).map(Item::sold);
        }

        public int stores() {
            return stores.get();
        }
    }

    static class Sales {
        @Locked("item:#{#sku}")
        public <T> Mono<T> locked(String sku, Mono<T> work) {
            return work;
        }

        @Locked("item:#{#item.sku}")
        public Mono<Item> with(Item item, Mono<Item> work) {
            return work;
        }

        @Locked("item:#{#item.sku}")
        public Mono<Item> sell(Item item, R2dbcEntityOperations items) {
            return items.update(new Item(item.sku(), item.sold() + 1));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableCaching
    @EnableAutoConfiguration(
            excludeName = "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration")
    static class Beans {
        /** Like a Redis cache, these caches cannot evict a value immediately on an event loop. */
        @Bean
        CacheManager caches() {
            return new ConcurrentMapCacheManager() {
                @Override
                protected Cache createConcurrentMapCache(String name) {
                    return new ConcurrentMapCache(name) {
                        @Override
                        public boolean evictIfPresent(Object key) {
                            Assert.state(!Schedulers.isInNonBlockingThread(), "An eviction blocks the event loop");
                            return super.evictIfPresent(key);
                        }
                    };
                }
            };
        }

        @Bean
        KeyGenerator byTenant() {
            return (_, _, _) -> TENANT.orElse("none");
        }

        /** Reads the item twice, and sells both copies. */
        @Bean
        RouterFunction<ServerResponse> routes(Shelf shelf, Sales sales, R2dbcEntityOperations items) {
            return RouterFunctions.route()
                    .POST(
                            "/{sku}",
                            request -> shelf.find(request.pathVariable("sku"))
                                    .repeat(1)
                                    .collectList()
                                    .flatMapIterable(copies -> copies)
                                    .concatMap(item -> sales.sell(item, items))
                                    .then(ServerResponse.ok().build()))
                    .build();
        }
    }

    @BeforeAll
    void start() {
        context = new SpringApplicationBuilder(Beans.class, Shelf.class, Sales.class)
                .web(WebApplicationType.REACTIVE)
                .properties(
                        "server.address=127.0.0.1",
                        "server.port=0",
                        "server.shutdown=immediate",
                        "spring.r2dbc.url=" + PostgresServer.shared().r2dbcUrl(),
                        "spring.main.banner-mode=off",
                        "reactive-lock.store=memory",
                        "reactive-lock.defaults.lease-time=10m",
                        "reactive-lock.defaults.wait-time=2m")
                .run();
        items = context.getBean(R2dbcEntityOperations.class);
        shelf = context.getBean(Shelf.class);
        sales = context.getBean(Sales.class);
        items.getDatabaseClient()
                .sql("CREATE TABLE IF NOT EXISTS cached_item (sku text PRIMARY KEY, sold int NOT NULL)")
                .then()
                .block(PATIENCE);
    }

    @AfterAll
    void stop() {
        context.close();
    }

    @BeforeEach
    void insertItem() {
        shelf.hadLease().clear();
        sku = UUID.randomUUID().toString();
        items.insert(new Item(sku, 0)).block(PATIENCE);
    }

    /** Caches the row, and then changes it as another instance would. */
    private Mono<Integer> outdated(Function<String, Mono<Integer>> finder) {
        assertThat(finder.apply(sku).block(PATIENCE)).isZero();
        items.update(new Item(sku, 1)).block(PATIENCE);
        return finder.apply(sku);
    }

    private void assertOnlyHoldersMiss(Mono<Integer> read) {
        assertThat(sales.locked(sku, read).block(PATIENCE)).isOne();
        assertThat(read.block(PATIENCE)).isZero();
    }

    @Test
    void aHolderMissesACacheThatIsUpdated() {
        assertOnlyHoldersMiss(outdated(shelf::sold));
    }

    @Test
    void aHolderMissesTheCacheOfAFlux() {
        assertOnlyHoldersMiss(outdated(id -> shelf.allSold(id).single()));
    }

    @Test
    void aHolderMissesASynchronizedCache() {
        assertOnlyHoldersMiss(outdated(shelf::soldInSync));
    }

    @Test
    void aSynchronizedMissRunsOnceWithTheLeaseAndIsStored() {
        sales.locked(sku, shelf.soldInSync(sku)).block(PATIENCE);
        shelf.soldInSync(sku).block(PATIENCE);

        assertThat(shelf.hadLease()).containsExactly(true);
    }

    @Test
    void aFluxKeepsTheLease() {
        sales.locked(sku, shelf.evict(sku).single()).block(PATIENCE);

        assertThat(shelf.hadLease()).containsExactly(true);
    }

    @Test
    void aHoldersMissExposesItsInvocation() {
        shelf.store(sku, 5).block(PATIENCE);

        assertThat(sales.locked(sku, shelf.advised(sku)).block(PATIENCE)).isEqualTo(5);
    }

    @Test
    void aHolderHitsAMethodWithoutADatabase() {
        Mono<Integer> token = sales.locked(sku, Mono.defer(() -> shelf.token(sku)));

        assertThat(token.repeat(2).collectList().block(PATIENCE)).containsExactly(1, 1, 1);
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true"})
    void theKeyComesFromTheCallingThread(boolean isLocked, boolean isSynchronized) {
        for (int i = 0; i < 2; i++) {
            insertItem();
            Mono<String> read = ScopedValue.where(TENANT, sku)
                    .call(() -> isSynchronized ? shelf.ofTenantInSync(sku) : shelf.ofTenant(sku));

            assertThat((isLocked ? sales.locked(sku, read) : read).block(PATIENCE))
                    .isEqualTo(sku);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSynchronizedMissRunsTheMethodOnTheCallingThread(boolean isLocked) {
        Mono<String> read = ScopedValue.where(TENANT, sku).call(shelf::ofCurrentTenant);

        assertThat((isLocked ? sales.locked(sku, read) : read).block(PATIENCE)).isEqualTo(sku);
    }

    @Test
    void aSynchronizedHitSurvivesAnEvictionBeforeItsSubscription() {
        ScopedValue.where(TENANT, sku).call(shelf::ofCurrentTenant).block(PATIENCE);
        Mono<String> read = ScopedValue.where(TENANT, sku).call(shelf::ofCurrentTenant);
        shelf.evict(sku).blockLast(PATIENCE);

        assertThat(read.block(PATIENCE)).isEqualTo(sku);
    }

    @Test
    void aHolderIgnoresASynchronizedHitFromBeforeItsLock() {
        Cache tenants =
                Objects.requireNonNull(context.getBean(CacheManager.class).getCache("tenants"));
        tenants.put(sku, "before");
        Mono<String> read = ScopedValue.where(TENANT, sku).call(() -> shelf.ofTenantInSync(sku));
        tenants.put(sku, "after");

        assertThat(sales.locked(sku, read).block(PATIENCE)).isEqualTo("after");
    }

    @Test
    void aHolderHitsACacheOfConstantData() {
        assertThat(sales.locked(sku, outdated(shelf::constant)).block(PATIENCE)).isZero();
    }

    @Test
    void theLockedMethodItselfHits() {
        assertThat(outdated(shelf::locked).block(PATIENCE)).isZero();
    }

    @Test
    void aSuccessfulHolderCallsTheMethodOnceAndItsValueStays() {
        int before = shelf.stores();

        sales.locked(sku, shelf.store(sku, 5)).block(PATIENCE);
        items.update(new Item(sku, 6)).block(PATIENCE);

        assertThat(shelf.stores()).isEqualTo(before + 1);
        assertThat(shelf.sold(sku).block(PATIENCE)).isEqualTo(5);
    }

    @Test
    void theValueOfARolledBackTransactionIsEvicted() {
        Flux<Integer> rolledBack = context.getBean(TransactionalOperator.class)
                .execute(transaction -> shelf.store(sku, 5).doOnNext(sold -> transaction.setRollbackOnly()));

        sales.locked(sku, rolledBack.single()).block(PATIENCE);

        assertThat(shelf.sold(sku).block(PATIENCE)).isZero();
    }

    @Test
    void theValueOfAFailedCallIsEvicted() {
        Mono<Integer> failing = shelf.store(sku, 5).then(Mono.error(new ArithmeticException()));

        sales.locked(sku, failing).onErrorComplete(ArithmeticException.class).block(PATIENCE);
        items.update(new Item(sku, 6)).block(PATIENCE);

        assertThat(shelf.sold(sku).block(PATIENCE)).isEqualTo(6);
    }

    @Test
    void checksTheRetryOfAFailedSave() {
        Mono<Item> retried = shelf.find(sku)
                .flatMap(item -> sales.with(item, items.update(item).then(Mono.error(new ArithmeticException())))
                        .onErrorResume(
                                ArithmeticException.class,
                                e -> items.update(new Item(sku, 1)).then(sales.with(item, items.update(item)))));

        assertThatThrownBy(() -> retried.block(PATIENCE)).isInstanceOf(OptimisticLockingFailureException.class);
        assertThat(shelf.find(sku).map(Item::sold).block(PATIENCE)).isOne();
    }

    @Test
    void aLoadExcusesOnlyTheSaveOfWhatItHasRead() {
        Item outdated = shelf.find(sku).block(PATIENCE);
        items.update(new Item(sku, 1)).block(PATIENCE);
        Mono<Item> ifExists = shelf.find(sku).flatMap(_ -> items.update(outdated));
        Mono<Item> ofLoaded = shelf.find(sku).flatMap(current -> items.update(new Item(sku, current.sold() + 1)));

        assertThatThrownBy(() -> sales.with(outdated, ifExists).block(PATIENCE))
                .isInstanceOf(OptimisticLockingFailureException.class);
        Mono<Item> nested = shelf.find(sku).then(sales.with(outdated, items.update(outdated)));
        assertThatThrownBy(() -> sales.with(outdated, nested).block(PATIENCE))
                .isInstanceOf(OptimisticLockingFailureException.class);
        assertThat(sales.with(outdated, ofLoaded).block(PATIENCE)).isEqualTo(new Item(sku, 2));
    }

    @Test
    void answersTheSaveOfAnOutdatedArgumentWith409() {
        WebTestClient.bindToApplicationContext(context)
                .configureClient()
                .responseTimeout(PATIENCE)
                .build()
                .post()
                .uri("/" + sku)
                .exchange()
                .expectStatus()
                .isEqualTo(409)
                .expectBody(String.class)
                .value(body -> assertThat(body).contains("pass the ID, and load inside the lock"));

        assertThat(shelf.find(sku).map(Item::sold).block(PATIENCE)).isOne();
    }
}
