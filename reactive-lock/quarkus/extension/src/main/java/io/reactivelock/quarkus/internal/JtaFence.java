package io.reactivelock.quarkus.internal;

import io.reactivelock.LockRequest;
import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import jakarta.enterprise.context.Initialized;
import jakarta.enterprise.event.Observes;
import jakarta.inject.Singleton;
import jakarta.transaction.Status;
import jakarta.transaction.TransactionScoped;
import jakarta.transaction.TransactionSynchronizationRegistry;
import jakarta.transaction.Transactional.TxType;
import java.util.List;

/** Rejects a locked call inside a JTA transaction that would outlast its locks. */
@Singleton
class JtaFence {
    private final TransactionSynchronizationRegistry transactions;
    private final JdbcDatabase database;

    /** The keys of this class's transaction resources. */
    enum Key {
        LEASES,
        TEST
    }

    /** The leases that a thread held when it began a transaction. */
    private record Leases(List<BoundLease> all, List<BoundLease> fenced) {
        boolean include(String name, boolean isFenced) {
            return (isFenced ? fenced : all)
                    .stream().anyMatch(bound -> bound.lease().name().equals(name));
        }
    }

    JtaFence(TransactionSynchronizationRegistry transactions, JdbcDatabase database) {
        this.transactions = transactions;
        this.database = database;
    }

    JdbcDatabase database() {
        return database;
    }

    /**
     * Rejects a call that would join a transaction that did not begin under the same locks.
     *
     * @return whether the call joins the transaction of a test
     */
    boolean admit(LockedMethod method, CallLocks locks) {
        int status = transactions.getTransactionStatus();
        if (status == Status.STATUS_NO_TRANSACTION
                || method.transactionType()
                        .filter(type -> type == TxType.REQUIRES_NEW || type == TxType.NOT_SUPPORTED)
                        .isPresent()) {
            return false;
        }
        // An AFTER_SUCCESS observer runs in an ended transaction, where each statement would commit by itself.
        if (status != Status.STATUS_ACTIVE && status != Status.STATUS_MARKED_ROLLBACK) {
            if (method.locked().fenced() && method.transactionType().isPresent()) {
                throw new IllegalStateException(method.name() + " was called in a transaction that has ended or timed"
                        + " out. A method that a transactional observer calls needs @Transactional(REQUIRES_NEW)");
            }
            return false;
        }
        if (transactions.getResource(Key.TEST) != null) {
            return true;
        }
        Leases leases = (Leases) transactions.getResource(Key.LEASES);
        for (LockRequest request : locks.requests()) {
            if (leases == null
                    || !leases.include(request.name(), method.locked().fenced())) {
                throw new IllegalStateException(
                        method.name() + " was called in a transaction that lock '" + request.name()
                                + "' does not protect until its commit; call it outside that transaction, or"
                                + " put the same @Locked on the method that begins the transaction");
            }
        }
        return false;
    }

    void onBegin(@Observes @Initialized(TransactionScoped.class) Object transaction) {
        List<BoundLease> held = ThreadLeases.all();
        if (!held.isEmpty()) {
            transactions.putResource(Key.LEASES, new Leases(held, database.fencedLeases()));
        }
    }
}
