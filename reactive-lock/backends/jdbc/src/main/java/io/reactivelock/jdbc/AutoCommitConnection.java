package io.reactivelock.jdbc;

import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.IsolationLevel;
import io.r2dbc.spi.TransactionDefinition;
import java.time.Duration;
import org.reactivestreams.Publisher;

/** A connection that only a lock backend uses. It stays in auto-commit, so it rejects all other R2DBC methods. */
interface AutoCommitConnection extends Connection {
    static UnsupportedOperationException unused() {
        return new UnsupportedOperationException("the lock backends do not use this method");
    }

    @Override
    default boolean isAutoCommit() {
        return true;
    }

    /** Only the backend for PostgreSQL asks, and {@link JdbcStatement} runs at that level there. */
    @Override
    default IsolationLevel getTransactionIsolationLevel() {
        return IsolationLevel.READ_COMMITTED;
    }

    @Override
    default Publisher<Void> beginTransaction() {
        throw unused();
    }

    @Override
    default Publisher<Void> beginTransaction(TransactionDefinition definition) {
        throw unused();
    }

    @Override
    default Publisher<Void> commitTransaction() {
        throw unused();
    }

    @Override
    default Publisher<Void> rollbackTransaction() {
        throw unused();
    }

    @Override
    default Publisher<Void> createSavepoint(String name) {
        throw unused();
    }

    @Override
    default Publisher<Void> releaseSavepoint(String name) {
        throw unused();
    }

    @Override
    default Publisher<Void> rollbackTransactionToSavepoint(String name) {
        throw unused();
    }

    @Override
    default Publisher<Void> setAutoCommit(boolean autoCommit) {
        throw unused();
    }

    @Override
    default Publisher<Void> setLockWaitTimeout(Duration timeout) {
        throw unused();
    }

    @Override
    default Publisher<Void> setStatementTimeout(Duration timeout) {
        throw unused();
    }

    @Override
    default Publisher<Void> setTransactionIsolationLevel(IsolationLevel level) {
        throw unused();
    }

    @Override
    default Batch createBatch() {
        throw unused();
    }
}
