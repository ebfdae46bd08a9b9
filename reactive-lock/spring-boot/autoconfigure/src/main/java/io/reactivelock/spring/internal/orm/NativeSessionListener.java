package io.reactivelock.spring.internal.orm;

import io.reactivelock.blocking.internal.hibernate.EntityChecks;
import java.util.function.BooleanSupplier;
import org.hibernate.engine.spi.SessionImplementor;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Notes the database of a native session, because Hibernate's own transaction manager then releases its connection. */
record NativeSessionListener(ResourceTransactionManager manager, BooleanSupplier hasLocks)
        implements TransactionExecutionListener {
    @Override
    public void beforeCommit(TransactionExecution transaction) {
        if (hasLocks.getAsBoolean()
                && TransactionSynchronizationManager.getResource(manager.getResourceFactory())
                        instanceof EntityManagerHolder holder
                && holder.getEntityManager().getDelegate() instanceof SessionImplementor session) {
            EntityChecks.rememberDatabase(session);
        }
    }
}
