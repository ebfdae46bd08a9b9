package io.reactivelock.fencing.internal.session;

import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * A subscriber that registers a request with {@link PendingCalls} until its first signal or its cancellation, so that
 * dead-connection detection sees the wait. It deregisters before it passes the signal on, because slow downstream work
 * would otherwise look like a silent server. The driver's thread and the detector's timer can race here.
 *
 * @param <T> the type of the reply
 */
public final class CountedRequest<T> extends Operators.DeferredSubscription implements CoreSubscriber<T> {
    private final CoreSubscriber<? super T> actual;
    private volatile boolean isGivenUp;

    /** The tracker while the request is registered, and otherwise null. Guarded by this. */
    private @Nullable PendingCalls counting;

    public CountedRequest(CoreSubscriber<? super T> actual) {
        this.actual = actual;
    }

    /** Registers the request and subscribes to it. */
    public void start(Mono<T> request, PendingCalls pendingCalls) {
        synchronized (this) {
            counting = pendingCalls;
        }
        pendingCalls.begin(PendingCalls.FOR_SERVER);
        request.subscribe(this);
    }

    /**
     * Cancels the request and signals a {@link TimeoutException}, unless it has already signalled or been cancelled.
     * The detector calls this only for a wait for a pooled connection.
     */
    public void giveUp() {
        if (end(true)) {
            super.cancel();
            actual.onError(new TimeoutException("no connection within the silenceLimit"));
        }
    }

    /**
     * Deregisters the request, or returns false if it is not registered. The reply and the detector can race, and only
     * one may signal.
     */
    private boolean end(boolean givesUp) {
        PendingCalls pendingCalls;
        synchronized (this) {
            pendingCalls = counting;
            if (pendingCalls == null) {
                return false;
            }
            counting = null;
            isGivenUp = givesUp;
        }
        pendingCalls.end(PendingCalls.FOR_SERVER);
        return true;
    }

    private boolean passesSignal() {
        return end(false) || !isGivenUp;
    }

    @Override
    public Context currentContext() {
        return actual.currentContext();
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        set(subscription);
        actual.onSubscribe(this);
    }

    @Override
    public void onNext(T value) {
        if (passesSignal()) {
            actual.onNext(value);
        } else {
            Operators.onNextDropped(value, currentContext());
        }
    }

    @Override
    public void onError(Throwable error) {
        if (passesSignal()) {
            actual.onError(error);
        } else {
            Operators.onErrorDropped(error, currentContext());
        }
    }

    @Override
    public void onComplete() {
        if (passesSignal()) {
            actual.onComplete();
        }
    }

    @Override
    public void cancel() {
        super.cancel();
        end(false);
    }
}
