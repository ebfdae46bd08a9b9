package io.reactivelock.sql.internal;

import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoOperator;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * The operator behind {@link ReplyTimeouts#limit}. Like {@code Mono.timeout}, it cancels a slow source and signals a
 * {@code TimeoutException} on the timer's thread. Unlike that operator, it schedules no task for each subscription. A
 * late value or error is dropped without a call to Reactor's hooks.
 */
final class MonoReplyTimeout<T> extends MonoOperator<T, T> {
    private final ReplyTimeouts timeouts;

    MonoReplyTimeout(Mono<T> source, ReplyTimeouts timeouts) {
        super(source);
        this.timeouts = timeouts;
    }

    @Override
    public void subscribe(CoreSubscriber<? super T> actual) {
        source.subscribe(new TimeoutSubscriber<>(actual, timeouts));
    }

    /** Terminates on the reply, the timeout or a cancellation. {@link ReplyTimeouts#end} decides which came first. */
    private static final class TimeoutSubscriber<T> extends ReplyTimeouts.Wait
            implements CoreSubscriber<T>, Subscription {
        private final CoreSubscriber<? super T> actual;
        private final ReplyTimeouts timeouts;
        private Subscription source = Operators.emptySubscription();

        TimeoutSubscriber(CoreSubscriber<? super T> actual, ReplyTimeouts timeouts) {
            this.actual = actual;
            this.timeouts = timeouts;
        }

        @Override
        public Context currentContext() {
            return actual.currentContext();
        }

        @Override
        public void onSubscribe(Subscription subscription) {
            source = subscription;
            actual.onSubscribe(this); // first, because a timeout must not precede onSubscribe
            timeouts.begin(this);
        }

        @Override
        public void request(long n) {
            source.request(n);
        }

        @Override
        public void onNext(T value) {
            if (timeouts.end(this)) {
                actual.onNext(value);
                actual.onComplete();
            }
        }

        @Override
        public void onError(Throwable error) {
            if (timeouts.end(this)) {
                actual.onError(error);
            }
        }

        @Override
        public void onComplete() {
            if (timeouts.end(this)) {
                actual.onComplete();
            }
        }

        @Override
        public void cancel() {
            if (timeouts.end(this)) {
                source.cancel();
            }
        }

        @Override
        protected void expired() {
            source.cancel();
            actual.onError(timeouts.timeout());
        }
    }
}
