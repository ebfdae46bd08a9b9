package io.reactivelock.internal;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.OwnLockException;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/** The result of {@code acquire} and {@code tryAcquire}. Each subscription is a new waiter with its own holder. (G3) */
final class MonoAcquire extends Mono<Lease> {
    final BackendSession session;
    final LockRequest request;
    final boolean singleTry;

    /** The stack trace of the call, for the warning about a dropped lease. Never thrown. */
    final @Nullable Exception site;

    MonoAcquire(BackendSession session, LockRequest request, boolean singleTry) {
        this.session = session;
        this.request = request;
        this.singleTry = singleTry;
        site = session.runtime.options.acquireSites()
                ? new Exception("the lock '" + request.name() + "' was acquired here")
                : null;
    }

    @Override
    public void subscribe(CoreSubscriber<? super Lease> actual) {
        if (isHeldByChain(actual.currentContext())) {
            Operators.error(actual, new OwnLockException(request, "chain"));
        } else {
            actual.onSubscribe(new AcquireSubscription(this, actual));
        }
    }

    /** Returns whether the subscriber's own chain holds this lock, which could then never be granted. (A11) */
    private boolean isHeldByChain(Context context) {
        return !context.isEmpty()
                && LeaseContext.named(context, request.name()).orElse(null) instanceof LeaseHandle outer
                && outer.lease.lock.session == session
                && outer.lease.isValid();
    }
}
