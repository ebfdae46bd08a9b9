package io.reactivelock.micrometer;

import io.micrometer.observation.Observation;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import org.jspecify.annotations.Nullable;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * The acquire and hold observations of one subscription. It keeps no reference to the lease, because dropped leases are
 * detected by becoming unreachable.
 */
final class ObservedAcquire {
    private final LockInstrumentation instrumentation;
    private final LockRequest request;
    private final @Nullable Observation outside;
    private final QuietObservation acquire;
    private volatile @Nullable QuietObservation hold;

    ObservedAcquire(LockInstrumentation instrumentation, LockRequest request, ContextView subscriber) {
        this.instrumentation = instrumentation;
        this.request = request;
        outside = QuietObservation.around(subscriber);
        acquire = instrumentation.acquire(request, outside);
    }

    /** {@return the instance in the subscriber's Context, or null if the call is not observed} */
    static @Nullable ObservedAcquire of(ContextView subscriber) {
        return subscriber.getOrDefault(ObservedAcquire.class, null);
    }

    /** Returns the Context for the backend calls. */
    Context putInto(Context context) {
        return acquire.putInto(context.put(ObservedAcquire.class, this), outside);
    }

    /** Returns the Context for the work under the lock. */
    Context putIntoWork(Context context) {
        Context work = context.delete(ObservedAcquire.class);
        QuietObservation held = hold;
        return held == null ? work : held.putInto(work, outside);
    }

    void granted(Lease lease) {
        acquire.token(lease.token());
        acquire.end("acquired");
        QuietObservation held = instrumentation.hold(request, lease.token(), acquire.parent());
        hold = held;
        lease.lost()
                .subscribe(
                        loss -> {
                            held.failed(new LeaseLostException(loss));
                            held.end("lost");
                        },
                        never -> {},
                        () -> held.end("released"));
    }

    /** Handles completion. If no lease was granted, the lock was busy. */
    void completed() {
        acquire.end("busy");
    }

    void cancelled() {
        acquire.end("cancelled");
    }

    /** Handles a failure of the acquire or of the work. */
    void failed(Throwable error) {
        acquire.failed(error);
        acquire.end(error instanceof LockTimeoutException ? "timeout" : "error");
    }

    void workFailed(Throwable error) {
        QuietObservation held = hold;
        if (held != null) {
            held.failed(error);
        }
    }
}
