package io.reactivelock.blocking;

import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.blocking.internal.Callers;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.blocking.internal.Wait;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.locking.GrantRetry;
import io.reactivelock.fencing.internal.locking.LockFence;
import io.reactivelock.shared.internal.OwnLockException;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.shared.internal.tokens.KnownTokens;
import io.reactivelock.shared.internal.tokens.KnownTurns;
import io.reactivelock.shared.internal.tokens.RefusedGrantException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;
import reactor.util.retry.Retry;

/** Acquires a lease for one blocking call, and advances the fence if the client has a guard. */
record LeaseAcquisition(LockClient locks, @Nullable FencingGuard guard, Wait waiting) {
    private static final Duration MAX_WAIT_TIME = Duration.ofDays(365);
    private static final Duration MAX_ROUND = MAX_WAIT_TIME.minusDays(1);
    private static final Duration MIN_BACKOFF = Duration.ofMillis(20);
    private static final Duration MAX_BACKOFF = Duration.ofMillis(500);

    /** A strategy for acquiring the lease. */
    @FunctionalInterface
    interface Attempt {
        Optional<Lease> run(LeaseAcquisition acquisition, LockRequest request) throws InterruptedException;
    }

    /** Acquires and advances. Retries with a token above the fence if the lock store has lost its counter. (D4) */
    Optional<Lease> obtain(LockRequest request, Attempt attempt) throws InterruptedException {
        if (guard == null) {
            return attempt.run(this, request);
        }
        LockFence fence = LockFence.of(guard);
        GrantRetry grant = GrantRetry.first(request, guard.options());
        while (true) {
            Optional<Lease> lease = attempt.run(this, grant.request());
            try {
                // The token tells whether the lease is shared, because a reader inside a writer has the writer's.
                if (lease.isPresent()
                        && !KnownTokens.isShared(lease.get().token())
                        && fence.needsAdvance(lease.get())) {
                    advance(fence, lease.get(), request.waitTime());
                }
                return lease;
            } catch (RefusedGrantException refused) {
                grant = grant.failed(refused, next -> next, last -> {
                    throw (StaleTokenException) last;
                });
            }
        }
    }

    private void advance(LockFence fence, Lease lease, Duration limit) throws InterruptedException {
        boolean advanced = false;
        try {
            waiting.await(fence.advance(List.of(lease))
                    .timeout(limit, locks.options().scheduler().orElseGet(Schedulers::parallel))
                    .retryWhen(Retry.backoff(Long.MAX_VALUE, MIN_BACKOFF)
                            .maxBackoff(MAX_BACKOFF)
                            .filter(e -> e instanceof FencingGuardException failure
                                    && failure.isTransient()
                                    && lease.isValid()
                                    && !waiting.isOver()))
                    .onErrorMap(TimeoutException.class, e -> noReply(lease, limit, e))
                    .onErrorResume(error -> {
                        Mono<Void> failed = Mono.error(GrantRetry.advanceFailed(lease, error));
                        return error instanceof StaleTokenException
                                ? lease.release().then(failed)
                                : failed;
                    }));
            advanced = true;
        } finally {
            if (!advanced) {
                BlockingCalls.releaseInBackground(lease);
            }
        }
    }

    private static FencingGuardException noReply(Lease lease, Duration limit, Throwable timeout) {
        String message = "advance of lock '" + lease.name() + "': the guard did not reply within "
                + Texts.duration(limit) + "; check the database, and the size of its pool";
        return new FencingGuardException(Kind.TRANSIENT, message, timeout);
    }

    /** Waits up to the request's wait time. Passes on the thread's lease, so the client can detect a self-deadlock. */
    Optional<Lease> withinWaitTime(LockRequest request) throws InterruptedException {
        return receive(
                locks.acquire(request)
                        .contextWrite(contextWith(Callers.outerLease(request.name())))
                        .onErrorMap(OwnLockException.class, own -> new OwnLockException(request, "thread")),
                null);
    }

    /**
     * Waits until the caller's deadline. The deadline cannot serve as the request's wait time, which is also the
     * timeout for the store's replies: a wait of one millisecond would fail on a free lock.
     *
     * <p>This method therefore tries once, and then waits in the queue, which also survives transient failures. After
     * the deadline it tries once more, because only a reply distinguishes a held lock from an unavailable store.
     */
    Optional<Lease> untilDeadline(LockRequest request) throws InterruptedException {
        // A lease propagated from another thread may be released during the wait, so it is no self-deadlock.
        String name = request.name();
        Context own = contextWith(request.isReentrant() ? Callers.outerLease(name) : ThreadLeases.ownNamed(name));
        try {
            return untilDeadline(request, own);
        } catch (OwnLockException waitsForItself) {
            return Optional.empty();
        }
    }

    private Optional<Lease> untilDeadline(LockRequest request, Context own) throws InterruptedException {
        while (true) {
            try {
                Optional<Lease> tried = receive(
                        request.isReentrant() ? locks.tryAcquire(request).contextWrite(own) : locks.tryAcquire(request),
                        null);
                if (tried.isPresent() || waiting.isOver()) {
                    return tried;
                }
            } catch (LockBackendException failure) {
                if (!failure.isTransient() || waiting.isOver()) {
                    throw failure;
                }
            }
            Duration remaining = waiting.remaining();
            Optional<Lease> lease = receive(
                    locks.acquire(request.waitTime(MAX_WAIT_TIME)).contextWrite(own),
                    remaining.compareTo(MAX_ROUND) < 0 ? remaining : MAX_ROUND);
            if (lease.isPresent()) {
                return lease;
            }
        }
    }

    /** Builds a Context with just the lease of the requested lock, so the thread's other leases add no cost. */
    private static Context contextWith(Optional<Lease> outer) {
        return outer.map(lease -> lease.putInto(KnownTurns.inBranch(Context.empty(), Thread.currentThread())))
                .orElseGet(Context::empty);
    }

    private Optional<Lease> receive(Mono<Lease> acquire, @Nullable Duration limit) throws InterruptedException {
        return BlockingCalls.awaitLease(acquire, limit, waiting);
    }
}
