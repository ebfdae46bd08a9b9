package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.spring.shapes.JdbcShop.Sales;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Blocking locked methods inside transactions, after them, and inside each other. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("full")
class JdbcTransactionsTest {
    private static final int BRANCHES = 100;

    private final JdbcShop shop = new JdbcShop();
    private final ExecutorService threads = Executors.newFixedThreadPool(4);
    private Site site;
    private Sales sales;

    @BeforeAll
    void start() {
        site = Site.shared("main");
        shop.start(shop.pool(site));
        sales = shop.sales();
    }

    @AfterAll
    void stop() {
        threads.shutdown();
        shop.close();
    }

    @Test
    void aMethodWithItsOwnTransactionLocksInsideAnother() {
        String sku = Site.newSku();

        assertThatThrownBy(() -> sales.inTransaction(() -> {
                    shop.sale("plain", sku).run();
                    sales.apart(sku, shop.sale("strict", sku));
                    assertThat(HeldLock.current()).isEmpty();
                    throw new ArithmeticException();
                }))
                .isInstanceOf(ArithmeticException.class);

        assertThat(List.of(site.sold("plain", sku), site.sold("strict", sku))).containsExactly(0L, 1L);
    }

    @Test
    void theMethodsOwnTransactionKeepsANestedLock() { // A23
        String sku = Site.newSku();

        sales.inTransaction(() -> {
            sales.apart(sku, () -> {
                sales.locked("other", () -> {});
                assertThat(HeldLock.current("item:other")).isPresent();
                assertThat(HeldLock.current()).isEqualTo(HeldLock.current("item:" + sku));
            });
            assertThat(HeldLock.current()).isEmpty();
        });
    }

    @Test
    void aCallThatSuspendsTheTransactionWithItsLockFailsAtOnce() { // A23
        String sku = Site.newSku();

        assertThatThrownBy(() -> sales.inTransaction(() -> {
                    sales.locked(sku, () -> {});
                    sales.apart(sku, () -> {});
                }))
                .hasMessageContaining("would wait for itself");
    }

    @Test
    void aTaskAfterTheLockedCallMayOutliveTheTransaction() {
        String sku = Site.newSku();
        List<Runnable> tasks = new ArrayList<>();

        sales.inTransaction(() -> {
            sales.locked(sku, () -> {});
            tasks.add(HeldLock.carrying(shop.sale("plain", sku)));
        });
        await(threads.submit(tasks.getFirst()));

        assertThat(site.sold("plain", sku)).isOne();
    }

    @Test
    void rejectsALockInATransactionOnAReplica() { // E24
        Site copy = Site.create().withGuard();
        copy.execute("ALTER DATABASE " + copy.name() + " SET default_transaction_read_only = on");
        try (JdbcShop reader = new JdbcShop()) {
            reader.start(beans -> {
                JdbcShop.primary(beans, () -> reader.pool(site));
                beans.registerBean("second", DataSource.class, () -> reader.pool(copy));
            });

            assertThatThrownBy(() ->
                            reader.sales().inTransaction(() -> reader.sales().locked("a", () -> {})))
                    .hasMessageContaining("reads from a replica");
            reader.sales().locked("a", () -> {});
        }
    }

    @Test
    void joinsATransactionOnARoutersTarget() { // E25
        Site tenant = Site.shared("tenant");
        String sku = Site.newSku();
        try (JdbcShop routed = new JdbcShop()) {
            routed.start(
                    new JdbcShop.Router(JdbcShop.TENANT::get, routed.pool(site), Map.of("b", routed.pool(tenant))));

            JdbcShop.asTenant(
                    "b",
                    () -> routed.sales().inTransaction(() -> {
                        routed.sale("plain", sku).run();
                        routed.sales().locked(sku, routed.sale("strict", sku));
                    }));
        }

        assertThat(List.of(tenant.sold("plain", sku), tenant.sold("strict", sku)))
                .containsOnly(1L);
    }

    @Test
    void aCallbackAfterTheCommitGetsATransactionOfItsOwn() {
        String sku = Site.newSku();
        List<Long> storedAtReturn = new ArrayList<>();
        Runnable sale = () -> {
            sales.transactional(sku, shop.sale("strict", sku));
            storedAtReturn.add(site.sold("strict", sku));
        };

        sales.inTransaction(
                () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void beforeCommit(boolean readOnly) {
                        sale.run();
                    }

                    @Override
                    public void afterCommit() {
                        sale.run();
                    }

                    @Override
                    public void afterCompletion(int status) {
                        sale.run();
                    }
                }));

        assertThat(storedAtReturn).containsExactly(0L, 2L, 3L);
    }

    @Test
    void aStatementAfterTheLeaseFailsAndExplainsTheFix() {
        String sku = Site.newSku();

        sales.locked(sku, () -> {
            HeldLock.current().orElseThrow().release().block(PATIENCE);
            assertThatThrownBy(shop.sale("plain", sku)::run).hasMessageContaining("HeldLock.unfenced");
            HeldLock.unfenced(() -> shop.sql().update(Site.sale("plain", sku)));
        });

        assertThat(site.sold("plain", sku)).isOne();
    }

    /** The places of the transactions in a method whose branches re-enter its lock. */
    enum Branches {
        WITHOUT_TRANSACTIONS,
        WITH_A_TRANSACTION_INSIDE_THE_LOCK,
        WITH_A_TRANSACTION_AROUND_THE_LOCK
    }

    @ParameterizedTest
    @EnumSource
    void parallelBranchesStoreEachSale(Branches kind) { // A16, A18
        for (String table : List.of("plain", "strict")) {
            String sku = Site.newSku();
            Runnable sale = () -> readAndWrite(table, sku);
            Runnable branch = switch (kind) {
                case WITHOUT_TRANSACTIONS -> () -> sales.locked(sku, sale);
                case WITH_A_TRANSACTION_INSIDE_THE_LOCK -> () -> sales.transactional(sku, sale);
                case WITH_A_TRANSACTION_AROUND_THE_LOCK -> () -> sales.inTransaction(() -> sales.locked(sku, sale));
            };

            sales.locked(
                    sku,
                    () -> Stream.<Future<?>>generate(() -> threads.submit(HeldLock.carrying(branch)))
                            .limit(BRANCHES)
                            .toList()
                            .forEach(JdbcTransactionsTest::await));

            assertThat(site.sold(table, sku)).isEqualTo(BRANCHES);
        }
    }

    private void readAndWrite(String table, String sku) {
        Long sold = shop.sql()
                .queryForObject("SELECT coalesce(max(sold), 0) FROM " + table + " WHERE sku = ?", Long.class, sku);
        shop.sql()
                .update(
                        "INSERT INTO " + table
                                + " VALUES (?, ? + 1) ON CONFLICT (sku) DO UPDATE SET sold = excluded.sold",
                        sku,
                        sold);
    }

    @Test
    void aNestedCallBlocksOthersUntilItsTransactionEnds() { // A18
        String sku = Site.newSku();
        BlockingLockClient locks = shop.context().getBean(BlockingLockClient.class);
        Supplier<Boolean> isFreeForABranch = () -> {
            AtomicBoolean hasRun = new AtomicBoolean();
            await(threads.submit(HeldLock.carrying(() ->
                    locks.tryWithLock(LockRequest.of("item:" + sku).reentrant(), lease -> hasRun.getAndSet(true)))));
            return hasRun.get();
        };

        sales.locked(sku, () -> {
            sales.inTransaction(() -> {
                sales.locked(sku, shop.sale("strict", sku));
                assertThat(isFreeForABranch.get()).isFalse();
                sales.inNewTransaction(() -> sales.locked(sku, shop.sale("plain", sku)));
            });
            assertThat(isFreeForABranch.get()).isTrue();
        });

        assertThat(List.of(site.sold("plain", sku), site.sold("strict", sku))).containsExactly(1L, 1L);
    }

    @Test
    void aTaskStartedInATransactionSharesItsNestedLease() { // A18
        String sku = Site.newSku();
        CompletableFuture<Boolean> hasEntered = new CompletableFuture<>();
        CompletableFuture<Boolean> hasCommitted = new CompletableFuture<>();
        List<Future<?>> outlasting = new ArrayList<>();

        sales.locked(sku, () -> {
            sales.inTransaction(() -> {
                sales.locked(sku, () -> shop.sql().queryForList("SELECT sold FROM plain"));
                await(threads.submit(HeldLock.carrying(() -> sales.locked(sku, shop.sale("strict", sku)))));
                outlasting.add(threads.submit(HeldLock.carrying(() -> sales.locked(sku, () -> {
                    hasEntered.complete(true);
                    await(hasCommitted);
                    shop.sale("strict", sku).run();
                }))));
                await(hasEntered);
            });
            hasCommitted.complete(true);
            outlasting.forEach(JdbcTransactionsTest::await);
        });

        assertThat(site.sold("strict", sku)).isEqualTo(2);
    }

    @Test
    void aFencedMethodJoinsTheTransactionOfAnUnfencedOne() { // A17
        String sku = Site.newSku();
        Runnable read = () -> shop.sql().queryForObject("SELECT count(*) FROM plain", Long.class);

        sales.unfenced(sku, () -> {
            read.run();
            sales.transactional(sku, shop.sale("strict", sku));
        });
        assertThatThrownBy(() -> sales.unfenced(sku, () -> {
                    read.run();
                    sales.transactional(sku, shop.staleSale(site, sku));
                }))
                .hasStackTraceContaining("is stale");

        assertThat(List.of(site.sold("plain", sku), site.sold("strict", sku))).containsExactly(0L, 1L);
    }

    @Test
    void theHintOfAnEnforcedTableHasAStatementThatHelps() {
        String sku = Site.newSku();
        sales.locked(sku, shop.sale("strict", sku));
        String refusal = String.valueOf(
                catchThrowable(() -> site.execute(Site.sale("strict", sku))).getMessage());
        String check = refusal.substring(refusal.indexOf("SELECT"), refusal.indexOf("; if that"));

        site.execute("BEGIN; " + check + "; " + Site.sale("strict", sku) + "; COMMIT");

        assertThat(site.sold("strict", sku)).isEqualTo(2);
        assertThatThrownBy(() -> site.execute("TRUNCATE fencing_guard"))
                .hasMessageContaining("If a test empties all tables");
    }

    private static void await(Future<?> task) {
        try {
            task.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        } catch (InterruptedException | ExecutionException | TimeoutException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }
}
