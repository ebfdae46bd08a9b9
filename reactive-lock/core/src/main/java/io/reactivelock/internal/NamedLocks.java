package io.reactivelock.internal;

import io.reactivelock.LockRequest;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The locks that one session holds or awaits. Acquires of one name share a {@link NamedLock} if they can use each
 * other's grant. Every other acquire gets its own, and waits at the backend.
 */
final class NamedLocks {
    private final Map<String, NamedLock> shared = new ConcurrentHashMap<>();
    private final Set<NamedLock> separate = ConcurrentHashMap.newKeySet();
    private final PendingWork pendingWork;
    private final Runnable exitPendingWork;

    NamedLocks(PendingWork pendingWork) {
        this.pendingWork = pendingWork;
        exitPendingWork = pendingWork::exit;
    }

    void join(AcquireSubscription waiter) {
        NamedLock lock = canShare(waiter) ? sharedLock(waiter) : separateLock(waiter);
        // With different lease times, one lease's renewal would shorten the grant that the next lease counts on.
        boolean sameLeaseTime = lock.terms.leaseTime().equals(waiter.request.leaseTime());
        (sameLeaseTime ? lock : separateLock(waiter)).join(waiter);
    }

    /** A lease without renewal needs a whole lease time, and permits are held side by side. */
    private static boolean canShare(AcquireSubscription waiter) {
        LockRequest request = waiter.request;
        return !waiter.isSingleTry()
                && request.renewalInterval().isPresent()
                && request.permits().isEmpty();
    }

    private NamedLock sharedLock(AcquireSubscription waiter) {
        return shared.computeIfAbsent(waiter.name(), _ -> create(waiter));
    }

    private NamedLock separateLock(AcquireSubscription waiter) {
        NamedLock created = create(waiter);
        separate.add(created);
        return created;
    }

    /** Counts the lock as pending work, so that a closing client waits for its release. (C7) */
    private NamedLock create(AcquireSubscription waiter) {
        pendingWork.enter();
        return new NamedLock(waiter.session(), waiter.request, waiter.isSingleTry());
    }

    /** Removes an ended lock under its monitor, so that an acquire that finds it ended will not find it again. */
    void remove(NamedLock lock, Step step) {
        if (!shared.remove(lock.terms.name(), lock)) {
            separate.remove(lock);
        }
        step.send(exitPendingWork);
    }

    /** Lets every lock notice that the client is closing. A lock that is added later notices it in its first step. */
    void refreshAll() {
        shared.values().forEach(NamedLock::refresh);
        separate.forEach(NamedLock::refresh);
    }

    int size() {
        return shared.size() + separate.size();
    }
}
