package io.reactivelock.internal;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The acquires that wait for one {@link NamedLock}, in their order of arrival. Guarded by the lock's monitor. */
final class Waiters {
    private final SequencedSet<AcquireSubscription> queue = LinkedHashSet.newLinkedHashSet(1);
    private final ClientRuntime runtime;

    Waiters(ClientRuntime runtime) {
        this.runtime = runtime;
    }

    @Nullable
    AcquireSubscription first() {
        return queue.isEmpty() ? null : queue.getFirst();
    }

    int size() {
        return queue.size();
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }

    /** Appends a waiter. The only waiter of a lock that may be free counts after the backend's reply. */
    void add(AcquireSubscription waiter, boolean behindLease, Step step) {
        queue.add(waiter);
        if (behindLease || queue.size() > 1) {
            admit(waiter, step);
        }
    }

    void admitFirst(Step step) {
        AcquireSubscription first = first();
        if (first != null && !first.counted) {
            admit(first, step);
        }
    }

    /** Counts the waiter against {@code maxWaiters}, or fails it. (F7) */
    private void admit(AcquireSubscription waiter, Step step) {
        if (runtime.waiterPlaces.tryAcquire()) {
            waiter.counted = true;
            step.signal(waiter::onQueued);
        } else {
            String message =
                    runtime.options.maxWaiters() + " acquires are already waiting; see LockClientOptions.maxWaiters";
            fail(waiter, new LockBackendException(waiter.name(), Kind.TRANSIENT, message, null), step);
        }
    }

    /** Removes the waiter if it is still queued. */
    void remove(AcquireSubscription waiter) {
        if (queue.remove(waiter) && waiter.counted) {
            runtime.waiterPlaces.release();
        }
    }

    /** Removes the waiter within the step, so that no further attempt is sent for it. */
    void fail(AcquireSubscription waiter, LockException error, Step step) {
        remove(waiter);
        step.signal(() -> waiter.fail(error));
    }

    void endAll(Consumer<AcquireSubscription> end, Step step) {
        List<AcquireSubscription> all = List.copyOf(queue);
        all.forEach(this::remove);
        step.signal(() -> all.forEach(end));
    }

    /** Removes and returns the first waiter that was not cancelled, or null if the grant does not suit that waiter. */
    @Nullable
    AcquireSubscription claimNext(Grant grant, Step step) {
        for (AcquireSubscription next = first(); next != null && grant.suits(next.request, step); next = first()) {
            remove(next);
            if (next.claim()) {
                return next;
            }
        }
        return null;
    }
}
