package io.reactivelock.spring.locked;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.KnownTurns;
import io.reactivelock.shared.internal.TurnState;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The turn that a transaction keeps from its first re-entry until its end. Otherwise the transaction of a parallel branch
 * could get the next turn, and read before this one has committed. All re-entries of the transaction take their turns
 * inside this one. Thread-safe.
 */
final class TransactionBoundLease {
    private final Lease outer;

    // Guarded by this
    private @Nullable Lease kept;
    private @Nullable Mono<Lease> pending;
    private boolean hasEnded;

    /** The key of a turn among the resources of a transaction. It stays bound while an inner transaction runs. */
    record Key(Lease outer) {}

    TransactionBoundLease(Lease outer) {
        this.outer = outer;
    }

    /** Emits the kept lease, or completes empty if a single try finds another branch in its turn. */
    Mono<Lease> lease(LockClient locks, LockRequest request, boolean isSingleTry) {
        return Mono.defer(() -> {
            Mono<Lease> lease = known(locks, request, isSingleTry);
            // A waiter can have joined the single try of another branch.
            return isSingleTry ? lease : lease.switchIfEmpty(lease(locks, request, false));
        });
    }

    private synchronized Mono<Lease> known(LockClient locks, LockRequest request, boolean isSingleTry) {
        if (kept != null) {
            return Mono.just(kept);
        }
        if (pending != null) {
            return isSingleTry ? Mono.empty() : pending;
        }
        pending = (isSingleTry ? locks.tryAcquire(request) : locks.acquire(request))
                .contextWrite(outer::putInto)
                .doOnSuccess(this::settle)
                .doOnError(e -> settle(null))
                .doOnCancel(() -> settle(null))
                .share();
        return pending;
    }

    /** Returns null until a re-entry of the transaction has got its turn. */
    synchronized @Nullable Lease kept() {
        return kept;
    }

    private void settle(@Nullable Lease granted) {
        TurnState turn = granted == null ? null : KnownTurns.of(granted.token());
        if (turn != null) {
            turn.keepForTransaction();
        }
        synchronized (this) {
            pending = null;
            kept = granted == null ? kept : granted;
            if (!hasEnded) {
                return;
            }
        }
        end();
    }

    /** Gives the next branch its turn. */
    void end() {
        Lease lease;
        synchronized (this) {
            hasEnded = true;
            lease = kept;
        }
        if (lease != null) {
            lease.release().subscribe();
        }
    }
}
