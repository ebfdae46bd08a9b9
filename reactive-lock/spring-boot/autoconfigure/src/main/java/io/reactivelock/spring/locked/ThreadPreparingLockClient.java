package io.reactivelock.spring.locked;

import io.reactivelock.DelegatingLockClient;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.internal.Callers;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.shared.internal.KnownTurns;
import io.reactivelock.shared.internal.TurnState;
import io.reactivelock.spring.internal.orm.OrmSessions;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;

/**
 * The client below the {@code BlockingLockClient}, which calls it on the thread that will hold the lock. That thread
 * must bring no entity from before the lock, and no transaction that the lock's writes would join.
 */
final class ThreadPreparingLockClient extends DelegatingLockClient {
    private ThreadPreparingLockClient(LockClient locks) {
        super(locks);
    }

    static LockClient of(LockClient locks) {
        return new ThreadPreparingLockClient(locks);
    }

    @Override
    public Mono<Lease> acquire(LockRequest request) {
        return prepared(request, false, locks().acquire(request));
    }

    @Override
    public Mono<Lease> tryAcquire(LockRequest request) {
        return prepared(request, true, locks().tryAcquire(request));
    }

    private Mono<Lease> prepared(LockRequest request, boolean isSingleTry, Mono<Lease> acquire) {
        String lock = request.name();
        Lease outer = request.isReentrant() ? Callers.outerLease(lock).orElse(null) : null;
        if (outer != null && canEnter(outer)) {
            if (ThreadLeases.ownNamed(lock).isEmpty()) {
                OrmSessions.forgetEarlierReads(lock); // a branch has read before its turn
            }
            TransactionBoundLease turn = keptTurn(outer);
            return turn == null
                    ? acquire
                    : turn.lease(locks(), request, isSingleTry).flatMap(kept -> acquire.contextWrite(kept::putInto));
        }
        if (TransactionSynchronizationManager.isActualTransactionActive()
                && !BlockingTransactionPolicy.isAdmitted()
                && !BlockingTransactionPolicy.isOfTest()) {
            Mono<Lease> refusal = Mono.error(OutsideTransactionLockClient.refusal(
                    lock, TransactionSynchronizationManager.getCurrentTransactionName()));
            return outer == null ? refusal : outer.failIfLost().then(refusal);
        }
        OrmSessions.forgetEarlierReads(lock);
        return acquire;
    }

    /** A task can outlast the re-entry that has started it, and then enters the lease around that one. */
    private static boolean canEnter(Lease outer) {
        TurnState turn = KnownTurns.of(outer.token());
        return turn == null ? outer.isValid() : turn.isLockHeld();
    }

    /** Returns null if the thread has no transaction. */
    private static @Nullable TransactionBoundLease keptTurn(Lease outer) {
        TransactionBoundLease.Key key = new TransactionBoundLease.Key(outer);
        if (TransactionSynchronizationManager.getResource(key) instanceof TransactionBoundLease known) {
            return known;
        }
        if (!TransactionSynchronizationManager.isActualTransactionActive() || TransactionEvents.hasEnded()) {
            return null;
        }
        TransactionBoundLease turn = new TransactionBoundLease(outer);
        TransactionSynchronizationManager.bindResource(key, turn);
        Runnable endLoan = Callers.lendToTasks(outer, turn::kept);
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                TransactionSynchronizationManager.unbindResource(key);
                endLoan.run();
                turn.end();
            }
        });
        return turn;
    }
}
