package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.proxy.ProxyConnectionFactory;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.spring.shapes.R2dbcShop.Sales;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;

/** Reactive locked methods inside transactions, and inside each other. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("nightly")
class R2dbcTransactionsTest {
    private static final int BRANCHES = 100;

    @AutoClose
    private final R2dbcShop shop = new R2dbcShop();

    private Site site;
    private Sales sales;

    @BeforeAll
    void start() {
        site = Site.shared("main");
        shop.start(shop.pool(site));
        sales = shop.sales();
    }

    private static void await(Mono<?> call) {
        call.block(PATIENCE);
    }

    @Test
    void aMethodWithItsOwnTransactionLocksInsideAnother() {
        String sku = Site.newSku();

        assertThatThrownBy(() -> await(sales.inTransaction(shop.sale("plain", sku)
                        .then(sales.apart(sku, shop.sale("strict", sku)))
                        .then(Mono.error(ArithmeticException::new)))))
                .isInstanceOf(ArithmeticException.class);

        assertThat(List.of(site.sold("plain", sku), site.sold("strict", sku))).containsExactly(0L, 1L);
    }

    @Test
    void theMethodsOwnTransactionKeepsANestedLock() { // A23
        String sku = Site.newSku();
        List<Boolean> wasFree = new CopyOnWriteArrayList<>();
        Mono<Void> ask = sales.ifFree(sku)
                .hasElement()
                .doOnNext(wasFree::add)
                .contextWrite(_ -> Context.empty())
                .then();

        await(sales.inTransaction(
                sales.apart(Site.newSku(), sales.locked(sku, Mono.empty()).then(ask))
                        .then(ask)));

        assertThat(wasFree).containsExactly(false, true);
    }

    @Test
    void aTransactionTakesItsLockAgainAfterAnExplicitCheck() { // A23
        String sku = Site.newSku();
        R2dbcFencingGuard guard = shop.context().getBean(R2dbcFencingGuard.class);
        Mono<Void> check = Mono.deferContextual(context -> DatabaseClient.create(
                        shop.context().getBean(ConnectionFactory.class))
                .inConnection(connection -> guard.check(
                        connection,
                        "item:" + sku,
                        Lease.current(context).orElseThrow().token())));
        Mono<Void> sale = sales.locked(sku, check.then(shop.sale("strict", sku)));

        await(sales.inTransaction(sale.then(sale)));

        assertThat(site.sold("strict", sku)).isEqualTo(2);
    }

    @Test
    void acquiresAgainInsideATransactionIfTheFenceIsHigher() { // D4
        String sku = Site.newSku();
        await(JdbcFencingGuard.create(site.driver())
                .advance("item:" + sku, new FencingToken(1L << 53, new Holder(1, 1))));

        await(sales.inTransaction(shop.sale("plain", sku).then(sales.locked(sku, shop.sale("strict", sku)))));

        assertThat(site.sold("strict", sku)).isOne();
    }

    /** The ways in which a transaction's connection can differ from that of the primary r2dbc-pool. */
    enum Source {
        NO_POOL,
        SECOND_POOL,
        ROUTER,
        POOL_WITH_A_HOOK
    }

    @ParameterizedTest
    @EnumSource
    void joinsATransactionOnAnySource(Source source) { // E25
        Site tenant = Site.shared("tenant");
        String sku = Site.newSku();
        AtomicInteger checkouts = new AtomicInteger();
        try (R2dbcShop other = new R2dbcShop()) {
            switch (source) {
                case NO_POOL -> other.start(R2dbcShop.driver(tenant), "reactive-lock.store=memory");
                case ROUTER -> other.start(new R2dbcShop.Router(other.pool(site), Map.of("b", other.pool(tenant))));
                case SECOND_POOL ->
                    other.start(beans -> {
                        R2dbcShop.primary(beans, () -> other.pool(site));
                        beans.registerBean("second", ConnectionFactory.class, () -> other.pool(tenant));
                    });
                case POOL_WITH_A_HOOK ->
                    other.start(
                            new ConnectionPool(ConnectionPoolConfiguration.builder(R2dbcShop.driver(tenant))
                                    .initialSize(0)
                                    .postAllocate(_ -> Mono.fromRunnable(checkouts::incrementAndGet))
                                    .build()),
                            "reactive-lock.store=memory");
            }
            Mono<Void> order = other.sale("plain", sku).doOnSuccess(_ -> checkouts.set(0));

            await(R2dbcShop.asTenant(
                    "b",
                    other.sales().inTransaction(order.then(other.sales().locked(sku, other.sale("strict", sku))))));
        }

        assertThat(List.of(tenant.sold("plain", sku), tenant.sold("strict", sku)))
                .containsOnly(1L);
        assertThat(checkouts.get() > 0)
                .as("the advance has passed the hook")
                .isEqualTo(source == Source.POOL_WITH_A_HOOK);
    }

    @Test
    void aStarvedHolderDoesNotBypassAProxy() { // E25
        String sku = Site.newSku();
        List<String> seen = new CopyOnWriteArrayList<>();
        try (R2dbcShop other = new R2dbcShop()) {
            other.start(
                    ProxyConnectionFactory.builder(other.pool(R2dbcShop.driver(site), 1))
                            .onBeforeQuery(call -> call.getQueries().forEach(query -> seen.add(query.getQuery())))
                            .build(),
                    "reactive-lock.store=memory");
            Sinks.Empty<Void> emptied = Sinks.empty();
            Mono<Void> waiter = other.sales()
                    .inTransaction(Mono.fromRunnable(emptied::tryEmitEmpty)
                            .thenMany(other.sales().impatient(sku))
                            .then())
                    .onErrorComplete(LockTimeoutException.class)
                    .contextWrite(_ -> Context.empty());

            await(other.sales().locked(sku, Mono.when(waiter, emptied.asMono().then(other.sale("plain", sku)))));
        }

        assertThat(seen).anyMatch(query -> query.contains("INSERT INTO plain"));
    }

    @Test
    void aWriteAfterTheLeaseFailsAndExplainsTheFix() {
        String sku = Site.newSku();
        AtomicReference<Context> ofHolder = new AtomicReference<>(Context.empty());
        await(sales.locked(
                sku, Mono.deferContextual(context -> Mono.fromRunnable(() -> ofHolder.set(Context.of(context))))));
        await(sales.locked(sku, Mono.empty()));
        Mono<Void> record = shop.sale("plain", sku);

        assertThatThrownBy(() -> await(record.contextWrite(ofHolder.get())))
                .hasStackTraceContaining("R2dbcFencingGuard::unchecked");
        await(record.contextWrite(R2dbcFencingGuard::unchecked).contextWrite(ofHolder.get()));

        assertThat(site.sold("plain", sku)).isOne();
    }

    /** The places of the transactions in a method whose branches re-enter its lock. */
    enum Branches {
        WITHOUT_TRANSACTIONS,
        IN_THE_OUTER_TRANSACTION,
        WITH_A_TRANSACTION_INSIDE_THE_LOCK,
        WITH_A_TRANSACTION_AROUND_THE_LOCK
    }

    @ParameterizedTest
    @EnumSource
    void parallelBranchesStoreEachSale(Branches kind) { // A16, A18
        for (String table : List.of("plain", "strict")) {
            String sku = Site.newSku();
            Mono<Void> sale = shop.number(
                            "SELECT coalesce(max(sold), 0)::int8 FROM " + table + " WHERE sku = '" + sku + "'")
                    .flatMap(sold -> shop.execute(
                            "INSERT INTO %s VALUES ('%s', %d) ON CONFLICT (sku) DO UPDATE SET sold = excluded.sold"
                                    .formatted(table, sku, sold + 1)));
            Mono<Void> branch = switch (kind) {
                case WITHOUT_TRANSACTIONS -> sales.locked(sku, sale);
                case IN_THE_OUTER_TRANSACTION, WITH_A_TRANSACTION_INSIDE_THE_LOCK -> sales.transactional(sku, sale);
                case WITH_A_TRANSACTION_AROUND_THE_LOCK -> sales.inTransaction(sales.locked(sku, sale));
            };
            Mono<Void> all = Flux.range(0, BRANCHES).flatMap(each -> branch).then();

            await(kind == Branches.IN_THE_OUTER_TRANSACTION ? sales.transactional(sku, all) : sales.locked(sku, all));

            assertThat(site.sold(table, sku)).isEqualTo(BRANCHES);
        }
    }

    @Test
    void aNestedCallBlocksOthersUntilItsTransactionEnds() { // A18
        String sku = Site.newSku();
        List<Boolean> wasFree = new CopyOnWriteArrayList<>();

        await(sales.locked(sku, Mono.deferContextual(ofOuter -> {
            Mono<Void> branch = sales.ifFree(sku)
                    .defaultIfEmpty(false)
                    .doOnNext(wasFree::add)
                    .contextWrite(any -> Context.of(ofOuter))
                    .then();
            return sales.inTransaction(sales.locked(sku, shop.sale("strict", sku))
                            .then(branch)
                            .then(sales.inNewTransaction(sales.locked(sku, shop.sale("plain", sku)))))
                    .then(branch);
        })));

        assertThat(wasFree).containsExactly(false, true);
        assertThat(List.of(site.sold("plain", sku), site.sold("strict", sku))).containsExactly(1L, 1L);
    }

    @Test
    void anErrorAfterANestedCallRollsItsWriteBack() {
        String sku = Site.newSku();

        assertThatThrownBy(() -> await(sales.transactional(
                        sku,
                        sales.transactional(sku, shop.sale("strict", sku)).then(Mono.error(ArithmeticException::new)))))
                .isInstanceOf(ArithmeticException.class);

        assertThat(site.sold("strict", sku)).isZero();
    }

    @Test
    void aFencedMethodIsCheckedInTheTransactionOfAnUnfencedOne() { // A17
        String sku = Site.newSku();
        Mono<Void> overtaken = FencingGuard.currentLease()
                .publishOn(Schedulers.boundedElastic())
                .flatMap(site::overtake);

        await(sales.unfenced(sku, sales.transactional(sku, shop.sale("strict", sku))));
        assertThatThrownBy(() ->
                        await(sales.unfenced(sku, overtaken.then(sales.transactional(sku, shop.sale("plain", sku))))))
                .isInstanceOf(StaleTokenException.class);

        assertThat(List.of(site.sold("plain", sku), site.sold("strict", sku))).containsExactly(0L, 1L);
    }
}
