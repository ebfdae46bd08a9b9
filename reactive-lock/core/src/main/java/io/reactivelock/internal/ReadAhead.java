package io.reactivelock.internal;

import java.util.concurrent.atomic.AtomicBoolean;
import org.reactivestreams.Subscription;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxSink;
import reactor.core.publisher.Operators;
import reactor.core.publisher.SignalType;
import reactor.util.context.Context;

/**
 * Relays the stream of a nested call to its consumer. A consumer that re-enters the same lock waits for the end of the
 * stream, and the stream waits for its demand. A lock request made inside {@code onNext} therefore lets the stream read
 * ahead of the demand and end. The extra elements are buffered, and above {@link TurnStream#MAX_READ_AHEAD} of them
 * that request fails. Without such a request, the demand passes unchanged. Each subscription has its own instance.
 * (A22)
 */
final class ReadAhead<T> extends BaseSubscriber<T> {
    private final Turn turn;
    private final TurnStream progress;
    private final FluxSink<T> sink;
    private final AtomicBoolean isAhead = new AtomicBoolean();

    private ReadAhead(Turn turn, FluxSink<T> sink) {
        this.turn = turn;
        this.progress = turn.stream;
        this.sink = sink;
    }

    static <T> Flux<T> of(Turn turn, Flux<T> stream) {
        return Flux.create(sink -> {
            ReadAhead<T> reader = new ReadAhead<>(turn, sink);
            sink.onCancel(reader);
            stream.subscribe(reader);
        });
    }

    @Override
    public Context currentContext() {
        return Context.of(sink.contextView());
    }

    @Override
    protected void hookOnSubscribe(Subscription subscription) {
        progress.readAhead = this::readAhead;
        if (isDisposed()) {
            hookFinally(SignalType.CANCEL); // another thread has cancelled just now
        }
        sink.onRequest(this::demand);
    }

    private void demand(long n) {
        progress.demanded.accumulateAndGet(n, Operators::addCap);
        request(n);
    }

    /** Requests extra elements on the first call only: one more than the limit, so that an overflow is detected. */
    private void readAhead() {
        if (isAhead.compareAndSet(false, true)) {
            request(TurnStream.MAX_READ_AHEAD + 1L);
        }
    }

    @Override
    protected void hookOnNext(T value) {
        turn.writes.noteEmission();
        progress.emitter = Thread.currentThread();
        sink.next(value);
        progress.emitter = null;
        if (progress.emitted.incrementAndGet() - progress.demanded.get() > TurnStream.MAX_READ_AHEAD
                && progress.state != TurnStream.State.OVERFLOWED) {
            turn.scheduler.overflow(turn);
        }
    }

    @Override
    protected void hookOnComplete() {
        sink.complete();
    }

    @Override
    protected void hookOnError(Throwable error) {
        sink.error(error);
    }

    /**
     * Clears the read-ahead callback. The turn outlasts its stream, and must not keep the consumer and its outer lease
     * reachable. (C9)
     */
    @Override
    protected void hookFinally(SignalType end) {
        progress.readAhead = () -> {};
    }
}
