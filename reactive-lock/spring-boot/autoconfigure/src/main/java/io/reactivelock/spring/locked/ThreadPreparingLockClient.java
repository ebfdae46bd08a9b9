package io.reactivelock.spring.locked;

import io.reactivelock.DelegatingLockClient;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;

/**
 * The client below the {@code BlockingLockClient}, which calls it on the thread that will hold the lock. That thread
 * must bring no transaction and no entity from before the lock.
 */
final class ThreadPreparingLockClient extends DelegatingLockClient {
    private static final boolean HAS_JPA = isPresent("jakarta.persistence.EntityManager")
            && isPresent("org.springframework.orm.jpa.EntityManagerHolder");

    private ThreadPreparingLockClient(LockClient locks) {
        super(locks);
    }

    static LockClient of(LockClient locks) {
        return new ThreadPreparingLockClient(locks);
    }

    static boolean isPresent(String type) {
        return ClassUtils.isPresent(type, ThreadPreparingLockClient.class.getClassLoader());
    }

    @Override
    public Mono<Lease> acquire(LockRequest request) {
        prepare(request.name());
        return locks().acquire(request);
    }

    @Override
    public Mono<Lease> tryAcquire(LockRequest request) {
        prepare(request.name());
        return locks().tryAcquire(request);
    }

    private static void prepare(String lock) {
        if (TransactionSynchronizationManager.isActualTransactionActive()) {
            String transaction = TransactionSynchronizationManager.getCurrentTransactionName();
            throw new IllegalTransactionStateException("lock '" + lock
                    + "' would be released before the transaction around it commits"
                    + (transaction == null ? "" : " (" + transaction + ")")
                    + "; take the lock first, and open the transaction inside it");
        }
        if (HAS_JPA) {
            OpenInView.forgetEarlierReads(lock);
        }
    }
}
