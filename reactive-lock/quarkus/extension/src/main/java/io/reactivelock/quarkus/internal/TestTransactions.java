package io.reactivelock.quarkus.internal;

import io.quarkus.narayana.jta.runtime.test.TestTransactionCallback;
import jakarta.enterprise.inject.spi.CDI;
import jakarta.transaction.TransactionSynchronizationRegistry;

/** Marks the transaction of a {@code @TestTransaction}. It never commits, so its snapshot may precede a lock. */
public final class TestTransactions implements TestTransactionCallback {
    @Override
    public void postBegin() {
        CDI.current().select(TransactionSynchronizationRegistry.class).get().putResource(JtaFence.Key.TEST, true);
    }

    @Override
    public void preRollback() {
        // The mark ends with the transaction.
    }
}
