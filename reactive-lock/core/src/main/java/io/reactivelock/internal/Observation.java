package io.reactivelock.internal;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockObserver;
import io.reactivelock.LockObserver.Acquire;
import io.reactivelock.LockObserver.AcquireEnd;
import io.reactivelock.LockObserver.GrantPath;
import io.reactivelock.LockObserver.RenewalRound;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Calls the observer and catches its exceptions. Without an observer, an event costs one null check. */
final class Observation {
    private final @Nullable LockObserver observer;
    private final LeaseClock clock;

    Observation(LockObserver observer, LeaseClock clock) {
        this.clock = clock;
        this.observer = observer == LockObserver.NONE ? null : observer;
    }

    boolean isObserved() {
        return observer != null;
    }

    void started(Acquire acquire) {
        if (observer != null) {
            guarded(() -> observer.acquireStarted(acquire));
        }
    }

    void queued(Acquire acquire) {
        if (observer != null) {
            guarded(() -> observer.acquireQueued(acquire));
        }
    }

    void granted(Acquire acquire, Lease lease, GrantPath path) {
        if (observer != null) {
            guarded(() -> observer.acquireGranted(acquire, lease, path));
        }
    }

    void ended(Acquire acquire, AcquireEnd end, @Nullable Throwable error) {
        if (observer != null) {
            guarded(() -> observer.acquireEnded(acquire, end, error));
        }
    }

    void released(Lease lease, long heldSince) {
        if (observer != null) {
            guarded(() -> observer.leaseReleased(lease, Duration.ofNanos(clock.nanos() - heldSince)));
        }
    }

    void lost(Lease lease, LeaseLoss loss, long heldSince) {
        if (observer != null) {
            guarded(() -> observer.leaseLost(lease, loss, Duration.ofNanos(clock.nanos() - heldSince)));
        }
    }

    void dropped(Lease lease) {
        if (observer != null) {
            guarded(() -> observer.leaseDropped(lease));
        }
    }

    void renewed(RenewalRound round) {
        if (observer != null) {
            guarded(() -> observer.renewalRound(round));
        }
    }

    private static void guarded(Runnable event) {
        ForeignCode.run("A LockObserver threw an exception; the event is dropped", event);
    }
}
