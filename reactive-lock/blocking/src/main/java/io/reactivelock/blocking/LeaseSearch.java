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
import io.reactivelock.fencing.GrantRetry;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.shared.internal.KnownTurns;
import io.reactivelock.shared.internal.OwnLockException;
import io.reactivelock.shared.internal.RefusableLease;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;
import reactor.util.retry.Retry;

/** One thread's wait for a lease, and the advance of its fence. */
final class LeaseSearch {
    private static final Duration LONGEST_WAIT_TIME = Duration.ofDays(365);
    private static final Duration LONGEST_ROUND = LONGEST_WAIT_TIME.minusDays(1);
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(20);
    private static final Duration LONGEST_PAUSE = Duration.ofMillis(500);

    private final LockClient locks;
    private final @Nullable FencingGuard guard;
    private final Wait wait;

    /** A way to ask for a lease. */
    @FunctionalInterface
    interface Attempt {
        Optional<Lease> run(LeaseSearch search, LockRequest request) throws InterruptedException;
    }

    LeaseSearch(LockClient locks, @Nullable FencingGuard guard, Wait wait) {
        this.locks = locks;
        this.guard = guard;
        this.wait = wait;
    }

    /** Acquires again above the fence if the store of the locks has lost its token counter. (D4) */
    Optional<Lease> find(LockRequest request, Attempt attempt) throws InterruptedException {
        if (guard == null) {
            return attempt.run(this, request);
        }
        GrantRetry grant = GrantRetry.first(request, guard.options());
        while (true) {
            Optional<Lease> lease = attempt.run(this, grant.request());
            try {
                if (lease.isPresent() && !lease.get().hasAdvanced(guard.fence())) {
                    advance(guard, grant, lease.get());
                    lease.get().noteAdvanced(guard.fence());
                }
                return lease;
            } catch (StaleTokenException stale) {
                if (lease.filter(Lease::isReentry).isPresent()) {
                    throw stale; // a re-entry cannot get another token
                }
                grant = grant.failed(grant.advanceFailed(stale), next -> next, last -> {
                    throw stale;
                });
            }
        }
    }

    private void advance(FencingGuard fence, GrantRetry grant, Lease lease) throws InterruptedException {
        Duration limit = grant.request().waitTime();
        boolean advanced = false;
        try {
            wait.await(fence.advance(lease.name(), lease.token())
                    .timeout(limit, locks.options().scheduler().orElseGet(Schedulers::parallel))
                    .retryWhen(Retry.backoff(Long.MAX_VALUE, SHORTEST_PAUSE)
                            .maxBackoff(LONGEST_PAUSE)
                            .filter(e -> e instanceof FencingGuardException failure
                                    && failure.isTransient()
                                    && lease.isValid()
                                    && !wait.isOver()))
                    .onErrorMap(FencingGuardException.class, grant::advanceFailed)
                    .onErrorMap(TimeoutException.class, e -> noReply(lease, limit, e))
                    // The next try would find this lease still in its way.
                    .doOnError(e -> {
                        if (lease instanceof RefusableLease unused) {
                            unused.dropMinimumHold();
                        }
                    })
                    .onErrorResume(
                            StaleTokenException.class, stale -> lease.release().then(Mono.error(stale))));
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

    /** Waits for the request's wait time. The thread's leases let the client reject a wait for one of them. */
    Optional<Lease> inQueue(LockRequest request) throws InterruptedException {
        return receive(
                locks.acquire(request)
                        .contextWrite(contextWith(Callers.outerLease(request.name())))
                        .onErrorMap(OwnLockException.class, own -> new OwnLockException(request, "thread")),
                null);
    }

    /**
     * Waits until the caller's deadline. That time cannot be the request's wait time, which also limits the replies to
     * the attempt and to the release: a wait of a millisecond would fail on a free lock. So a single try comes first,
     * then a wait in the queue, which also outlasts a transient failure. Another try follows the deadline, because only
     * the store can tell a held lock from its own failure.
     */
    Optional<Lease> untilDeadline(LockRequest request) throws InterruptedException {
        // A lease that another thread has lent to this one can end during the wait.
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
                if (tried.isPresent() || wait.isOver()) {
                    return tried;
                }
            } catch (LockBackendException failure) {
                if (!failure.isTransient() || wait.isOver()) {
                    throw failure;
                }
            }
            Duration remaining = wait.remaining();
            Optional<Lease> lease = receive(
                    locks.acquire(request.waitTime(LONGEST_WAIT_TIME)).contextWrite(own),
                    remaining.compareTo(LONGEST_ROUND) < 0 ? remaining : LONGEST_ROUND);
            if (lease.isPresent()) {
                return lease;
            }
        }
    }

    /** An acquire looks only for a lease of its own lock name, so the thread's other leases cost it nothing. */
    private static Context contextWith(Optional<Lease> outer) {
        return outer.map(lease -> lease.putInto(KnownTurns.inBranch(Context.empty(), Thread.currentThread())))
                .orElseGet(Context::empty);
    }

    private Optional<Lease> receive(Mono<Lease> acquire, @Nullable Duration limit) throws InterruptedException {
        return BlockingCalls.awaitLease(
                acquire.contextWrite(context -> guard == null ? context : context.put(guard.fence(), guard)),
                limit,
                wait.interruptible());
    }
}
