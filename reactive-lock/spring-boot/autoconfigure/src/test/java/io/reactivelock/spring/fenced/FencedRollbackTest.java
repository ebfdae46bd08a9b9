package io.reactivelock.spring.fenced;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;

@DisplayName("The end of a transaction of Spring's own manager with a fenced write")
@Tag("full")
class FencedRollbackTest {
    @AutoClose
    private static FencedShop shop;

    @BeforeAll
    static void open() {
        shop = new FencedShop();
    }

    @Test
    @DisplayName("C5, E1: commits no statement that crosses a cancel")
    void commitsNoStatementThatCrossesACancel() {
        String sku = shop.stocked(5);

        long rows = shop.rowsOfCrossingInsert(
                sku, insert -> shop.items.add(sku, 1).then(insert).as(shop.transaction()::transactional));

        assertThat(rows).isZero();
        assertThat(shop.units(sku)).isEqualTo(5);
    }

    @Test
    @DisplayName("commits a first fenced write that a callback makes just before the commit")
    void commitsAFencedWriteFromABeforeCommitCallback() {
        String sku = shop.stocked(5);
        TransactionSynchronization callback = new TransactionSynchronization() {
            @Override
            public Mono<Void> beforeCommit(boolean readOnly) {
                return shop.items.add(sku, 1).then();
            }
        };

        shop.under(
                        sku,
                        lease -> TransactionSynchronizationManager.forCurrentTransaction()
                                .doOnNext(transaction -> transaction.registerSynchronization(callback))
                                .as(shop.transaction()::transactional))
                .block(PATIENCE);

        assertThat(shop.units(sku)).isEqualTo(6);
    }
}
