package io.reactivelock.spring.locked;

import io.reactivelock.spring.internal.orm.OrmSessions;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Post-processor that lets each blocking transaction manager report its commits. Spring has no query for them. */
final class TransactionEvents implements BeanPostProcessor, TransactionExecutionListener {
    /** Learns of the commit before any callback of the application. */
    private static final class Commit implements TransactionSynchronization {
        private boolean isDone;

        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public void afterCommit() {
            isDone = true;
        }
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof AbstractPlatformTransactionManager manager) {
            manager.addListener(this);
        }
        return bean;
    }

    @Override
    public void beforeCommit(TransactionExecution transaction) {
        if (transaction.isNewTransaction() && TransactionSynchronizationManager.isSynchronizationActive()) {
            if (!transaction.isReadOnly()) {
                OrmSessions.beforeCommit();
            }
            TransactionSynchronizationManager.registerSynchronization(new Commit());
        }
    }

    /** Tells whether the thread's transaction only runs its callbacks. Spring forgets them before the last ones. */
    static boolean hasEnded() {
        return !TransactionSynchronizationManager.isSynchronizationActive()
                || TransactionSynchronizationManager.getSynchronizations().stream()
                        .anyMatch(callback -> callback instanceof Commit commit && commit.isDone);
    }
}
