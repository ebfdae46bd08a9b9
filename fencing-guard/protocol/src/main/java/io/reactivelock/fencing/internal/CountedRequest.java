package io.reactivelock.fencing.internal;

import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * One subscription to a request, which counts among the waits of a connection until its first signal or its
 * cancel. The count ends before the subscriber gets that signal, because the subscriber may work for a long time, and
 * the watch would take that for the server's silence.
 *
 * @param <T> the type of the reply
 */
final class CountedRequest<T> extends Operators.DeferredSubscription implements CoreSubscriber<T> {
    private final CoreSubscriber<? super T> actual;
    private volatile boolean isGivenUp;

    /** Null after the end of the count. This object's monitor guards the field. */
    private @Nullable Waits counting;

    CountedRequest(CoreSubscriber<? super T> actual) {
        this.actual = actual;
    }

    void start(Mono<T> request, Waits waits) {
        synchronized (this) {
            counting = waits;
        }
        waits.begin(Waits.FOR_SERVER);
        request.subscribe(this);
    }

    /** Cancels the request and fails, unless its reply has come first. */
    void giveUp() {
        if (end(true)) {
            super.cancel();
            actual.onError(new TimeoutException("no connection within the silenceLimit"));
        }
    }

    /** Returns whether this call has ended the count. The reply and the watch can race, and only one may signal. */
    private boolean end(boolean givesUp) {
        Waits waits;
        synchronized (this) {
            waits = counting;
            if (waits == null) {
                return false;
            }
            counting = null;
            isGivenUp = givesUp;
        }
        waits.end(Waits.FOR_SERVER);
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
