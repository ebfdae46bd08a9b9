package io.reactivelock.quarkus.internal;

import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.framework.AnnotatedLocks;
import java.util.List;
import java.util.concurrent.TimeUnit;
import reactor.core.scheduler.Schedulers;

/** The locks of one call, which share one wait time, and its arguments. */
record CallLocks(List<LockRequest> requests, List<?> arguments, long startNanos) {
    CallLocks(List<LockRequest> requests, List<?> arguments) {
        this(requests, arguments, now());
    }

    LockRequest request(int index) {
        return index == 0 ? requests.get(0) : afterWaiting(requests.get(index));
    }

    /** Reduces a wait time by the time that the call has already waited. */
    LockRequest afterWaiting(LockRequest request) {
        return AnnotatedLocks.afterWaiting(request, now() - startNanos);
    }

    boolean isLast(int index) {
        return index == requests.size() - 1;
    }

    private static long now() {
        return Schedulers.parallel().now(TimeUnit.NANOSECONDS);
    }
}
