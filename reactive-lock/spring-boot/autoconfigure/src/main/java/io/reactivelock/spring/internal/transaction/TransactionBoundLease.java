package io.reactivelock.spring.internal.transaction;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.tokens.KnownTurns;
import io.reactivelock.shared.internal.tokens.TurnState;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A nested lease that a transaction holds from its first nested call until it completes. It blocks nested calls from
 * outside the transaction, which could otherwise read before the commit. Thread-safe.
 */
final class TransactionBoundLease {
    private final Lease outer;

    // Guarded by this
    private @Nullable Lease current;
    private @Nullable Mono<Lease> pending;
    private boolean isReleased;

    /** The transaction resource key. The resource stays bound while an inner transaction runs. */
    record Key(Lease outer) {}

    TransactionBoundLease(Lease outer) {
        this.outer = outer;
    }

    /** Emits the lease, acquiring it on first use. A single try completes empty if another nested call is running. */
    Mono<Lease> acquire(LockClient locks, LockRequest request, boolean isSingleTry) {
        return Mono.defer(() -> {
            Mono<Lease> lease = sharedAcquire(locks, request, isSingleTry);
            // A waiting caller may have shared another caller's unsuccessful single try, and must then try again.
            return isSingleTry ? lease : lease.switchIfEmpty(acquire(locks, request, false));
        });
    }

    private synchronized Mono<Lease> sharedAcquire(LockClient locks, LockRequest request, boolean isSingleTry) {
        if (current != null) {
            return Mono.just(current);
        }
        if (pending != null) {
            return isSingleTry ? Mono.empty() : pending;
        }
        pending = (isSingleTry ? locks.tryAcquire(request) : locks.acquire(request))
                .contextWrite(outer::putInto)
                .doOnSuccess(this::onAcquireFinished)
                .doOnError(e -> onAcquireFinished(null))
                .doOnCancel(() -> onAcquireFinished(null))
                .share();
        return pending;
    }

    /** Returns the lease, or null if it has not been acquired yet. */
    synchronized @Nullable Lease current() {
        return current;
    }

    private void onAcquireFinished(@Nullable Lease granted) {
        TurnState state = granted == null ? null : KnownTurns.of(granted.token());
        if (state != null) {
            state.keepForTransaction();
        }
        synchronized (this) {
            pending = null;
            current = granted == null ? current : granted;
            if (!isReleased) {
                return;
            }
        }
        release();
    }

    /** Releases the lease, now or as soon as it is granted, so that the next nested call can start. */
    void release() {
        Lease lease;
        synchronized (this) {
            isReleased = true;
            lease = current;
        }
        if (lease != null) {
            lease.release().subscribe();
        }
    }
}
