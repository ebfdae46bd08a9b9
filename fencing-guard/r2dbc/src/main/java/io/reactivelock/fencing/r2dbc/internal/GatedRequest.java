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
 * A driver's publisher that counts at the gate from its subscription to its end. A cancel waits for the first signal,
 * which proves that the driver has sent the request.
 *
 * <p>The end of a transaction waits for this request, whose subscriber may in turn wait for that end, as with a
 * commit for each row. An application's request then reads ahead, as far as a driver's buffer would reach.
 */
final class GatedRequest extends Flux<Object> {
    private final Publisher<?> source;
    private final R2dbcHandle handle;

    GatedRequest(Publisher<?> source, R2dbcHandle handle) {
        this.source = source;
        this.handle = handle;
    }

    @Override
    public void subscribe(CoreSubscriber<? super Object> actual) {
        RequestBarrier.Request request;
        try {
            request = handle.admit();
        } catch (FencingGuardException refusal) {
            Operators.error(actual, refusal);
            return;
        }
        if (request == null) {
            Flux.from(source).subscribe(actual);
            return;
        }
        Passage passage = new Passage(actual, request);
        request.countedAs(passage);
        actual.onSubscribe(passage);
        if (handle.mustReadAhead()) {
            passage.readAhead();
        } else if (handle.mayReadAhead()) {
            request.whenAwaited(passage::readAhead);
        }
        if (passage.isWithdrawn) {
            request.end();
        } else {
            Flux.from(source).subscribe(passage);
        }
    }

    private final class Passage extends Operators.DeferredSubscription
            implements CoreSubscriber<Object>, PendingCalls.Call {
        private final CoreSubscriber<? super Object> actual;
        private final RequestBarrier.Request request;
        private final AtomicBoolean hasEnded = new AtomicBoolean();
        private final AtomicLong demand = new AtomicLong();
        private volatile boolean isDelivering;
        private volatile boolean isWithdrawn;
        private volatile boolean isAnswered;
        private volatile @Nullable Backlog backlog;

        Passage(CoreSubscriber<? super Object> actual, RequestBarrier.Request request) {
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
            drainBacklog();
        }

        void readAhead() {
            backlog = new Backlog(() -> isWithdrawn || demand.get() > 0, this::emit);
            super.request(RowWindow.MAX_ROWS);
        }

        private void drainBacklog() {
            Backlog ahead = backlog;
            if (ahead != null) {
                ahead.drain();
            }
        }

        @Override
        public boolean needsServer() {
            return demand.get() > 0;
        }

        /** A subscriber asks for the next result only after it has read one, so only a reader of values can be slow. */
        @Override
        public boolean holdsUp() {
            return isDelivering || (!handle.emitsResults() && demand.get() == 0);
        }

        /** Each value lowers the demand, even an unbounded one. */
        @Override
        public long progress() {
            return demand.get();
        }

        @Override
        public void onNext(Object value) {
            Backlog ahead = backlog;
            if (ahead == null) {
                emit(value);
            } else {
                ahead.add(value);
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
            Object lent = handle.emitsResults() ? handle.result(value, request) : value;
            if (!isWithdrawn) {
                actual.onNext(lent);
            } else if (handle.emitsResults() && !handle.sendsOnlyWhenRead()) {
                // the unread rows of a dropped result would stall the connection
                Flux.from(((Result) lent).getRowsUpdated()).onErrorComplete().subscribe();
            }
            isAnswered = true;
            if (isWithdrawn) {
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
            Backlog ahead = backlog;
            if (ahead == null) {
                signalEnd(failure);
            } else {
                ahead.endWith(() -> signalEnd(failure));
            }
        }

        private void signalEnd(@Nullable Throwable failure) {
            if (isWithdrawn) {
                return;
            }
            if (failure == null) {
                actual.onComplete();
            } else {
                handle.explain(failure).subscribe(actual::onError, actual::onError);
            }
        }

        @Override
        public void cancel() {
            isWithdrawn = true;
            if (isAnswered) {
                stop();
                drainBacklog();
            } else {
                request(1);
            }
        }

        private void end() {
            if (hasEnded.compareAndSet(false, true)) {
                request.end();
            }
        }

        private void stop() {
            if (hasEnded.compareAndSet(false, true)) {
                handle.cancel(request, super::cancel);
            }
        }
    }
}
