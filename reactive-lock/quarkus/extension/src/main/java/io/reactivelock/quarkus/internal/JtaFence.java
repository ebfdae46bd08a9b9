package io.reactivelock.quarkus.internal;

import io.reactivelock.DelegatingLockClient;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.internal.OnceHeld;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.blocking.internal.TransactionLeases;
import jakarta.enterprise.context.Initialized;
import jakarta.enterprise.event.Observes;
import jakarta.inject.Singleton;
import jakarta.transaction.Status;
import jakarta.transaction.Synchronization;
import jakarta.transaction.TransactionScoped;
import jakarta.transaction.TransactionSynchronizationRegistry;
import jakarta.transaction.Transactional.TxType;
import org.jspecify.annotations.Nullable;

/** Gives a lock to the JTA transaction in which it is taken, which keeps it until its end. (A23) */
@Singleton
record JtaFence(TransactionSynchronizationRegistry transactions, JdbcDatabase database) {
    /** The keys of this class's transaction resources. */
    enum Key {
        LEASES,
        TEST
    }

    /** The key that marks a lock as older than the transaction's entities, or those entities as due for a refresh. */
    private record Covered(String lock) {}

    /** Returns the client of a method. One that suspends its caller's transaction releases its locks itself. */
    LockClient clientFor(LockedMethod method, LockClient locks) {
        return suspends(method) ? locks : new JoiningClient(locks);
    }

    /**
     * Rejects a call whose writes the current transaction would not check.
     *
     * @return whether the call brings a new lock into that transaction
     */
    boolean admit(LockedMethod method, CallLocks locks, boolean isJob) {
        int status = transactions.getTransactionStatus();
        if (status == Status.STATUS_NO_TRANSACTION || suspends(method)) {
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
        boolean hasNewLock = false;
        for (LockRequest request : locks.requests()) {
            if (ThreadLeases.named(request.name()).isEmpty()) {
                hasNewLock = true;
                continue;
            }
            if (transactions.getResource(new Covered(request.name())) == null) {
                requireKept(method, request);
                hasNewLock = true; // an earlier call has taken it, and has then missed another lock
            }
            if (method.locked().fenced() && isHeldUnfenced(request)) {
                throw new IllegalStateException(method.name() + " was called in a transaction under lock '"
                        + request.name() + "' with fenced = false, whose commit is not checked; fence the outer call");
            }
        }
        if (hasNewLock && isJob && transactions.getResource(Key.TEST) == null) {
            throw new IllegalStateException(
                    "The job " + method.name() + " was called in a transaction, which could roll"
                            + " back a run that has been recorded; call it outside that transaction");
        }
        return hasNewLock;
    }

    /** Records that a call has all its locks, and has had the transaction's earlier entities marked. */
    void cover(CallLocks locks) {
        locks.requests().forEach(request -> cover(request.name()));
    }

    void onBegin(@Observes @Initialized(TransactionScoped.class) Object transaction) {
        ThreadLeases.all().forEach(held -> cover(held.lease().name()));
    }

    private void cover(String lock) {
        transactions.putResource(new Covered(lock), true);
    }

    /** A hand-written client releases its lock before the commit. A test's transaction never commits. */
    private void requireKept(LockedMethod method, LockRequest request) {
        if (TransactionLeases.keeping(request, kept()) == null && transactions.getResource(Key.TEST) == null) {
            throw new IllegalStateException(method.name() + " was called in a transaction that lock '" + request.name()
                    + "' does not protect until its commit; take that lock with @Locked, or before the transaction");
        }
    }

    /** A nested call's fence ends with that call, unless the transaction keeps the lock. */
    private boolean isHeldUnfenced(LockRequest request) {
        return !database.fences(request.name()) && TransactionLeases.keeping(request, kept()) == null;
    }

    private static boolean suspends(LockedMethod method) {
        return method.transactionType()
                .filter(type -> type == TxType.REQUIRES_NEW || type == TxType.NOT_SUPPORTED)
                .isPresent();
    }

    private @Nullable TransactionLeases kept() {
        return (TransactionLeases) transactions.getResource(Key.LEASES);
    }

    private final class JoiningClient extends DelegatingLockClient implements OnceHeld.Source {
        JoiningClient(LockClient locks) {
            super(locks);
        }

        @Override
        public void beforeAdopting(String lock) {
            // The annotation adopts no lease.
        }

        /** A transaction that can only roll back accepts no synchronization, and needs no new lock after the call. */
        @Override
        public @Nullable TransactionLeases transaction() {
            int status = transactions.getTransactionStatus();
            if (status != Status.STATUS_ACTIVE) {
                return status == Status.STATUS_MARKED_ROLLBACK ? kept() : null;
            }
            TransactionLeases leases = kept();
            if (leases == null) {
                boolean isTest = transactions.getResource(Key.TEST) != null;
                leases = new TransactionLeases(() -> isTest);
                transactions.registerInterposedSynchronization(new Keeper(leases));
                transactions.putResource(Key.LEASES, leases);
            }
            return leases;
        }
    }

    /** After a timeout, JTA calls it on another thread. */
    private record Keeper(TransactionLeases leases) implements Synchronization {
        @Override
        public void beforeCompletion() {
            leases.beforeCommit();
        }

        @Override
        public void afterCompletion(int status) {
            leases.end();
        }
    }
}
