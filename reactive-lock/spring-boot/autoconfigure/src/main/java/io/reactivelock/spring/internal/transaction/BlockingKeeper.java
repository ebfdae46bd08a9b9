package io.reactivelock.spring.internal.transaction;

import io.reactivelock.blocking.internal.TransactionLeases;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Keeps the locks that were taken inside a blocking transaction. It releases them after the {@code afterCommit}
 * callbacks, and before the transactional event listeners.
 *
 * @param restoreCaches lets Hibernate read its second-level cache again
 */
record BlockingKeeper(TransactionLeases leases, Runnable restoreCaches) implements TransactionSynchronization {
    /** Returns the keeper of the current transaction, or null. A suspended transaction's is not listed. */
    static @Nullable BlockingKeeper current() {
        for (TransactionSynchronization callback : TransactionSynchronizationManager.getSynchronizations()) {
            if (callback instanceof BlockingKeeper keeper) {
                return keeper;
            }
        }
        return null;
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public void beforeCommit(boolean isReadOnly) {
        leases.beforeCommit();
    }

    @Override
    public void afterCommit() {
        leases.afterCommit();
    }

    @Override
    public void afterCompletion(int status) {
        leases.end();
        restoreCaches.run();
    }

    /** Throws the guard's own exception if that has failed the commit. */
    void explainFailedCommit() {
        RuntimeException failure = leases.commitFailure();
        if (failure != null) {
            throw failure;
        }
    }
}
