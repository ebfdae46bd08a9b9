package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Result;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.session.PendingCalls;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * Wraps a driver's publisher, and registers each subscription with a {@link RequestBarrier}, so that a commit or
 * rollback waits for it. A subscription that the barrier rejects fails, but a harmless late reader of a result runs
 * untracked. {@link BarrierHandler} creates it for the requests of a {@code guard.write} callback, and for the
 * requests on a fenced connection. Values arrive on the driver's thread, while demand and cancellation can
 * come from any thread.
 *
 * <p>A cancellation reaches the driver only after the first value, which proves that the request has been sent.
 * Otherwise the statement could reach the server after the rollback. It never reaches a PostgreSQL statement with
 * several bindings, which stops by itself.
 *
 * <p>The subscriber may itself be waiting for the commit, as when it commits after each row. To avoid that deadlock, a
 * request that {@linkplain BarrierHandler#mayReadAhead may read ahead} asks once for {@link RowWindow#MAX_ROWS} more
 * values when the barrier closes, as a driver's own buffer would. The results of a PostgreSQL batch on a fenced
 * connection read ahead from the start.
 */
final class TrackedRequest extends Flux<Object> {
    private final Publisher<?> source;
    private final BarrierHandler handler;

    TrackedRequest(Publisher<?> source, BarrierHandler handler) {
        this.source = source;
        this.handler = handler;
    }

    @Override
    public void subscribe(CoreSubscriber<? super Object> actual) {
        RequestBarrier.Request request;
        try {
            request = handler.admit();
        } catch (FencingGuardException rejection) {
            Operators.error(actual, rejection);
            return;
        }
        if (request == null) {
            Flux.from(source).subscribe(actual);
            return;
        }
        TrackingSubscriber subscriber = new TrackingSubscriber(actual, request);
        request.countedAs(subscriber);
        actual.onSubscribe(subscriber);
        if (handler.mustReadAhead()) {
            subscriber.readAhead();
        } else if (handler.mayReadAhead()) {
            request.whenAwaited(subscriber::readAhead);
        }
        if (subscriber.isCancelled) {
            request.end();
        } else {
            Flux.from(source).subscribe(subscriber);
        }
    }

    /**
     * Relays one subscription, and tells dead-connection detection whether it waits for the server or the subscriber.
     */
    private final class TrackingSubscriber extends Operators.DeferredSubscription
            implements CoreSubscriber<Object>, PendingCalls.Call {
        private final CoreSubscriber<? super Object> actual;
        private final RequestBarrier.Request request;
        private final AtomicBoolean hasEnded = new AtomicBoolean();
        private final AtomicLong demand = new AtomicLong();
        private volatile boolean isDelivering;
        private volatile boolean isCancelled;
        private volatile boolean hasReply;
        private volatile @Nullable ReadAheadBuffer readAheadBuffer;

        TrackingSubscriber(CoreSubscriber<? super Object> actual, RequestBarrier.Request request) {
            this.actual = actual;
            this.request = request;
        }

        @Override
        public Context currentContext() {
            return actual.currentContext();
        }

        @Override
        public void onSubscribe(Subscription subscription) {
            set(subscription);
        }

        @Override
        public void request(long count) {
            demand.accumulateAndGet(Math.max(0, count), Operators::addCap);
            super.request(count);
            drainBuffer();
        }

        /** Requests values beyond the subscriber's demand, and buffers them from now on. */
        void readAhead() {
            readAheadBuffer = new ReadAheadBuffer(() -> isCancelled || demand.get() > 0, this::emit);
            super.request(RowWindow.MAX_ROWS);
        }

        private void drainBuffer() {
            ReadAheadBuffer buffer = readAheadBuffer;
            if (buffer != null) {
                buffer.drain();
            }
        }

        @Override
        public boolean needsServer() {
            return demand.get() > 0;
        }

        /**
         * Returns whether the subscriber is delaying the reply. A lack of demand for a {@code Result} does not count,
         * because a subscriber requests the next one only after it has consumed the current one.
         */
        @Override
        public boolean holdsUp() {
            return isDelivering || (!handler.emitsResults() && demand.get() == 0);
        }

        /** Returns a number that changes with each value. Even an unbounded demand is decremented. */
        @Override
        public long progress() {
            return demand.get();
        }

        @Override
        public void onNext(Object value) {
            ReadAheadBuffer buffer = readAheadBuffer;
            if (buffer == null) {
                emit(value);
            } else {
                buffer.add(value);
            }
        }

        private void emit(Object value) {
            demand.decrementAndGet();
            isDelivering = true;
            try {
                deliver(value);
            } finally {
                isDelivering = false;
            }
        }

        private void deliver(Object value) {
            Object wrapped = handler.emitsResults() ? handler.wrapResult(value, request) : value;
            if (!isCancelled) {
                actual.onNext(wrapped);
            } else if (handler.emitsResults() && !handler.isLazyBatch()) {
                // The unread rows of a dropped result would stall the connection.
                Flux.from(((Result) wrapped).getRowsUpdated()).onErrorComplete().subscribe();
            }
            hasReply = true;
            if (isCancelled) {
                stop();
            }
        }

        @Override
        public void onError(Throwable error) {
            terminate(error);
        }

        @Override
        public void onComplete() {
            terminate(null);
        }

        private void terminate(@Nullable Throwable failure) {
            end();
            ReadAheadBuffer buffer = readAheadBuffer;
            if (buffer == null) {
                signalEnd(failure);
            } else {
                buffer.endWith(() -> signalEnd(failure));
            }
        }

        private void signalEnd(@Nullable Throwable failure) {
            if (isCancelled) {
                return;
            }
            if (failure == null) {
                actual.onComplete();
            } else {
                handler.translateError(failure).subscribe(actual::onError, actual::onError);
            }
        }

        @Override
        public void cancel() {
            isCancelled = true;
            if (hasReply) {
                stop();
                drainBuffer();
            } else {
                request(1); // the first signal passes the cancellation on
            }
        }

        private void end() {
            if (hasEnded.compareAndSet(false, true)) {
                request.end();
            }
        }

        /** Lets the handler cancel and end the request, unless it has already ended. */
        private void stop() {
            if (hasEnded.compareAndSet(false, true)) {
                handler.cancel(request, super::cancel);
            }
        }
    }
}
