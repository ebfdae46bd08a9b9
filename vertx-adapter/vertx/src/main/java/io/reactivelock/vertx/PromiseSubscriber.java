package io.reactivelock.vertx;

import io.vertx.core.Promise;
import reactor.core.publisher.BaseSubscriber;

/**
 * A subscriber that completes a promise with the publisher's value, or with null if there is none. A stopped event loop
 * rejects the promise's listeners. {@link BaseSubscriber} keeps that exception away from the lock client and logs it.
 */
class PromiseSubscriber<T> extends BaseSubscriber<T> {
    final Promise<T> promise;

    PromiseSubscriber(Promise<T> promise) {
        this.promise = promise;
    }

    @Override
    protected final void hookOnNext(T value) {
        promise.tryComplete(value);
    }

    /** Has no effect if a value has completed the promise. */
    @Override
    protected final void hookOnComplete() {
        promise.tryComplete();
    }

    @Override
    protected final void hookOnError(Throwable error) {
        promise.tryFail(error);
    }
}
