package io.reactivelock.integration;

import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockException;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.GrantRetry;
import io.reactivelock.fencing.StaleTokenException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.CannotAcquireLockException;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/**
 * One thread's wait for a lease, and the advance of its fence.
 *
 * <p>The caller's time cannot be the request's wait time, which also limits the replies to the attempt and to the
 * release: {@code tryLock} for a millisecond would fail on a free lock. So a single try comes first, then a wait in the
 * queue, which also outlasts a transient failure. Another try follows the deadline, because only the store can tell a
 * held lock from its own failure.
 */
final class LeaseSearch {
    private static final Duration LONGEST_WAIT_TIME = Duration.ofDays(365);
    private static final Duration LONGEST_ROUND = LONGEST_WAIT_TIME.minusDays(1);
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(20);
    private static final Duration LONGEST_PAUSE = Duration.ofMillis(500);

    private final LockClient locks;
    private final @Nullable FencingGuard guard;
    private final Wait wait;

    LeaseSearch(LockClient locks, @Nullable FencingGuard guard, Wait wait) {
        this.locks = locks;
        this.guard = guard;
        this.wait = wait;
    }

    Optional<Lease> find(LockRequest request) throws InterruptedException {
        try {
            return guard == null ? acquire(request) : acquireAndAdvance(guard, request);
        } catch (LockException | FencingException e) {
            throw new CannotAcquireLockException("could not acquire lock '" + request.name() + "'", e);
        }
    }

    private Optional<Lease> acquireAndAdvance(FencingGuard fence, LockRequest request) throws InterruptedException {
        GrantRetry grant = GrantRetry.first(request, fence.options());
        while (true) {
            Optional<Lease> lease = acquire(grant.request());
            try {
                if (lease.isPresent() && !lease.get().hasAdvanced(fence.fence())) {
                    advance(fence, lease.get(), request.waitTime());
                }
                return lease;
            } catch (StaleTokenException stale) {
                grant = grant.failed(grant.advanceFailed(stale), next -> next, last -> {
                    throw stale;
                });
            }
        }
    }

    private void advance(FencingGuard fence, Lease lease, Duration limit) throws InterruptedException {
        boolean advanced = false;
        try {
            wait.await(fence.advance(lease.name(), lease.token())
                    .timeout(limit, noReply("the guard", lease, limit))
                    .retryWhen(Retry.backoff(Long.MAX_VALUE, SHORTEST_PAUSE)
                            .maxBackoff(LONGEST_PAUSE)
                            .filter(e -> e instanceof FencingGuardException failure
                                    && failure.isTransient()
                                    && lease.isValid()
                                    && !wait.isOver()))
                    // The next try would find this lease still in its way.
                    .onErrorResume(
                            StaleTokenException.class,
                            stale -> lease.release()
                                    .timeout(limit, noReply("the store", lease, limit))
                                    .then(Mono.error(stale))));
            advanced = true;
        } finally {
            if (!advanced) {
                BlockingCalls.releaseInBackground(lease);
            }
        }
    }

    private static <T> Mono<T> noReply(String silent, Lease lease, Duration limit) {
        return Mono.error(() -> new CannotAcquireLockException("could not acquire lock '" + lease.name() + "': "
                + silent + " did not reply within " + limit.toMillis() + " ms"));
    }

    private Optional<Lease> acquire(LockRequest request) throws InterruptedException {
        while (true) {
            try {
                Optional<Lease> tried = receive(locks.tryAcquire(request), null);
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
                    locks.acquire(request.waitTime(LONGEST_WAIT_TIME)),
                    remaining.compareTo(LONGEST_ROUND) < 0 ? remaining : LONGEST_ROUND);
            if (lease.isPresent()) {
                return lease;
            }
        }
    }

    private Optional<Lease> receive(Mono<Lease> acquire, @Nullable Duration limit) throws InterruptedException {
        return BlockingCalls.awaitLease(
                acquire.contextWrite(context -> guard == null ? context : context.put(guard.fence(), guard)),
                limit,
                wait.interruptible());
    }
}
