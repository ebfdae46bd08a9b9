package io.reactivelock.fencing.r2dbc.internal;

import io.netty.util.ReferenceCountUtil;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Row;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.SignalType;
import reactor.core.publisher.Sinks;

/**
 * The segments of one result, between the guard that reads them from the driver and the application that reads them
 * later. The guard's calls follow each other; the reader can be on any thread. Each row keeps its buffer until the
 * reader has had it, or until the result is discarded.
 */
final class HeldResult {
    private final Queue<Held> held = new ArrayDeque<>(2);
    private final Sinks.Many<Held> released =
            Sinks.many().unicast().onBackpressureBuffer(new ConcurrentLinkedQueue<>());
    private final Sinks.One<Boolean> reading = Sinks.one();
    private final AtomicBoolean isClaimed = new AtomicBoolean();
    private volatile boolean isDiscarded;
    private volatile boolean hasRows;

    /** The error that the driver has signalled, as opposed to one that it has emitted as a segment. */
    private @Nullable Throwable signalled;

    private volatile @Nullable Throwable failure;
    private volatile @Nullable Throwable failureOfRows;

    /** One segment, with a share in its buffer. */
    static final class Held {
        final Result.Segment segment;

        /** The row as {@code map} shows it, which a wrapper of the driver may have replaced. */
        @Nullable
        Row row;

        /** The error with which this segment ends every reader except {@code flatMap}. */
        @Nullable
        Throwable error;

        private final AtomicBoolean isFree = new AtomicBoolean();
        private Sinks.@Nullable Empty<Void> taken;

        Held(Result.Segment segment) {
            this.segment = ReferenceCountUtil.retain(segment);
        }

        boolean isRow() {
            return segment instanceof Result.RowSegment;
        }

        void free() {
            if (isFree.compareAndSet(false, true)) {
                ReferenceCountUtil.release(segment);
                if (taken != null) {
                    taken.tryEmitEmpty();
                }
            }
        }
    }

    Held hold(Result.Segment segment) {
        Held one = new Held(segment);
        hasRows |= one.isRow() || segment instanceof Result.OutSegment;
        held.add(one);
        return one;
    }

    /** Notes an error that a segment carries. */
    void fail(Held message, Throwable explained) {
        message.error = explained;
        failure = explained;
    }

    /** Notes an error that ends the result for every reader. */
    void fail(Throwable error) {
        signalled = error;
        failure = error;
    }

    /** Notes an error that concerns only a reader of rows. The statement has succeeded. */
    void failRows(Throwable error) {
        failureOfRows = error;
    }

    @Nullable
    Throwable failure() {
        return failure;
    }

    @Nullable
    Throwable failureOfRows() {
        return failureOfRows;
    }

    boolean hasRows() {
        return hasRows;
    }

    /** Releases the segments up to the first row, and returns the wait until it is freed, or null without a row. */
    @Nullable
    Mono<Void> releaseRow() {
        for (Held first = held.poll(); first != null; first = held.poll()) {
            if (first.isRow()) {
                Sinks.Empty<Void> taken = Sinks.empty();
                first.taken = taken;
                release(first);
                return taken.asMono();
            }
            release(first);
        }
        return null;
    }

    /** Releases all segments, and ends the result. */
    void releaseAll() {
        for (Held first = held.poll(); first != null; first = held.poll()) {
            release(first);
        }
        if (signalled == null) {
            released.tryEmitComplete();
        } else {
            released.tryEmitError(signalled);
        }
    }

    private void release(Held one) {
        if (released.tryEmitNext(one).isFailure()) {
            one.free();
        }
    }

    /** Drops the segments that are still held, and ends the result with an error. */
    void withhold(Throwable error) {
        held.forEach(Held::free);
        held.clear();
        fail(error);
        releaseAll();
    }

    /** Emits the segments to the only reader, which must free each. */
    Flux<Held> segments() {
        return Flux.defer(() -> isClaimed.compareAndSet(false, true)
                ? claimed()
                : Flux.error(new IllegalStateException("a result can be read only once")));
    }

    /** The operators after {@code hide} must not poll the queue, because they could then drop a segment unfreed. */
    private Flux<Held> claimed() {
        return released.asFlux().hide().doOnDiscard(Held.class, Held::free).doOnCancel(() -> isDiscarded = true);
    }

    /** Notes how the application's reader has ended. */
    void readerEnded(SignalType end) {
        reading.tryEmitValue(end != SignalType.ON_ERROR);
    }

    /** Emits after the reader has ended, and tells whether it has ended without an error. */
    Mono<Boolean> whenRead() {
        return reading.asMono();
    }

    boolean hasReader() {
        return isClaimed.get() && !isDiscarded;
    }

    boolean isDiscarded() {
        return isDiscarded;
    }

    /** Frees the segments of a result that can get no reader any more, now and at their release. */
    void discard() {
        if (isClaimed.compareAndSet(false, true)) {
            isDiscarded = true;
            claimed().onErrorComplete().subscribe(Held::free);
            readerEnded(SignalType.CANCEL);
        }
    }
}
