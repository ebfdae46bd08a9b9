package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** At REPEATABLE READ, a nested call fails after the commit of a parallel branch, but not after its caller's. (A20) */
class NestedSnapshotsTest {
    private static final String REPEATABLE_READ = "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ";
    private static final String READ = "SELECT count(*) FROM plain";
    private static final String OUTDATED = "its snapshot is older";

    private final Site site = Site.shared("main");

    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    class OnJdbc {
        private final JdbcShop shop = new JdbcShop();

        @BeforeAll
        void start() {
            shop.start(shop.pool(site));
        }

        @AfterAll
        void stop() {
            shop.close();
        }

        private void sellAfter(String sku, Runnable step) {
            shop.sales().transactional(sku, () -> {
                shop.sql().execute(REPEATABLE_READ);
                shop.sql().execute(READ);
                step.run();
                shop.sales().transactional(sku, shop.sale("plain", sku));
            });
        }

        @Test
        void acceptsTheCommitsOfItsOwnThread() {
            JdbcShop.Sales sales = shop.sales();
            String sku = Site.newSku();
            Runnable audit = shop.sale("strict", sku);
            Runnable order = () -> sellAfter(sku, () -> {
                sales.withoutTransaction(() -> sales.locked(sku, audit));
                sales.transactional(sku, () -> sales.inNewTransaction(audit));
                sales.inNewTransaction(audit);
            });

            order.run();
            sales.locked(sku, () -> {
                onAnotherThread(() -> sales.locked(sku, audit));
                order.run();
            });

            assertThat(site.sold("plain", sku)).isEqualTo(2);
            assertThat(site.sold("strict", sku)).isEqualTo(7);
        }

        @Test
        void rejectsTheCommitOfAnotherThreadEvenIfItsOwnFollows() {
            String sku = Site.newSku();
            Runnable commit =
                    () -> shop.sales().withoutTransaction(() -> shop.sales().locked(sku, shop.sale("strict", sku)));

            assertThatThrownBy(() -> sellAfter(sku, () -> {
                        onAnotherThread(commit);
                        commit.run();
                    }))
                    .hasStackTraceContaining(OUTDATED);
        }

        private static void onAnotherThread(Runnable task) {
            Mono.fromFuture(CompletableFuture.runAsync(HeldLock.carrying(task))).block(PATIENCE);
        }
    }

    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    class OnR2dbc {
        private final R2dbcShop shop = new R2dbcShop();

        @BeforeAll
        void start() {
            shop.start(shop.pool(site));
        }

        @AfterAll
        void stop() {
            shop.close();
        }

        /** Runs a transaction that takes a snapshot, and then runs some work around a nested sale. */
        private Mono<Void> order(String sku, UnaryOperator<Mono<Void>> aroundSale) {
            Mono<Void> sale = shop.sales().locked(sku, shop.sale("plain", sku));
            return shop.sales()
                    .inTransaction(shop.execute(REPEATABLE_READ)
                            .then(shop.number(READ))
                            .then(aroundSale.apply(sale)));
        }

        private Mono<Void> guardedWrite(String sku) {
            return shop.sales()
                    .locked(
                            sku,
                            shop.context()
                                    .getBean(R2dbcFencingGuard.class)
                                    .write(connection -> Flux.from(connection
                                                    .createStatement(Site.sale("strict", sku))
                                                    .execute())
                                            .flatMap(result -> result.getRowsUpdated())
                                            .then()));
        }

        @Test
        void acceptsTheCommitsOfItsOwnSequentialCalls() {
            R2dbcShop.Sales sales = shop.sales();
            String sku = Site.newSku();
            Mono<Void> audit = shop.sale("strict", sku);
            Mono<Void> order = order(
                    sku,
                    sale -> sales.inNewTransaction(sales.locked(sku, audit))
                            .then(sales.transactional(sku, sales.inNewTransaction(audit)))
                            .then(sales.inNewTransaction(audit))
                            .then(guardedWrite(sku))
                            .then(sale));

            sales.locked(sku, order.then(sales.locked(sku, order))).block(PATIENCE);

            assertThat(site.sold("plain", sku)).isEqualTo(2);
            assertThat(site.sold("strict", sku)).isEqualTo(8);
        }

        @Test
        void rejectsTheCommitOfAnotherTransaction() {
            String sku = Site.newSku();
            Mono<Void> both = Mono.deferContextual(outside -> order(
                    sku,
                    sale -> order(sku, other -> other)
                            .contextWrite(inside -> Context.of(outside))
                            .then(sale)));

            assertThatThrownBy(() -> shop.sales().locked(sku, both).block(PATIENCE))
                    .hasStackTraceContaining(OUTDATED);
        }

        @Test
        void rejectsTheCommitOfAnOverlappingCall() {
            String sku = Site.newSku();
            CompletableFuture<Boolean> isQueued = new CompletableFuture<>();
            Mono<Void> first =
                    shop.sales().locked(sku, Mono.fromFuture(isQueued).then(guardedWrite(sku)));
            Mono<Void> both =
                    order(sku, sale -> Mono.when(first, sale, Mono.fromRunnable(() -> isQueued.complete(true))));

            assertThatThrownBy(() -> shop.sales().locked(sku, both).block(PATIENCE))
                    .hasStackTraceContaining(OUTDATED);
        }
    }
}
