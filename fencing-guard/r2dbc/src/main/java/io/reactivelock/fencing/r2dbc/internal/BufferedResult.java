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
 * Buffers the segments of one {@link Result} until the application may see them, usually after the commit.
 * {@link BufferedRequest} adds and publishes the segments serially. {@link ReplayedResult} reads them on any thread.
 * Each row retains its Netty buffer until it has been consumed, or the result is discarded.
 */
final class BufferedResult {
    /** The segments that the reader must not see yet. */
    private final Queue<BufferedSegment> pending = new ArrayDeque<>(2);

    private final Sinks.Many<BufferedSegment> published =
            Sinks.many().unicast().onBackpressureBuffer(new ConcurrentLinkedQueue<>());
    private final Sinks.One<Boolean> readerOutcome = Sinks.one();
    private final AtomicBoolean isClaimed = new AtomicBoolean();
    private volatile boolean isDiscarded;
    private volatile boolean hasRows;

    /** The error that ends the result, from the driver or {@link #abort}, as opposed to an error segment. */
    private @Nullable Throwable terminalError;

    /** The latest error, whether terminal or of a segment. It excludes that of {@link #failRows}. */
    private volatile @Nullable Throwable failure;

    private volatile @Nullable Throwable rowFailure;

    /** A segment that retains its Netty buffer until {@link #free}. */
    static final class BufferedSegment {
        final Result.Segment segment;

        /** The row as {@code map} shows it, which a wrapper of the driver may have replaced. */
        @Nullable
        Row row;

        /** The error with which this segment ends every reader except {@code flatMap}, unless a filter drops it. */
        @Nullable
        Throwable error;

        private final AtomicBoolean isFreed = new AtomicBoolean();
        private Sinks.@Nullable Empty<Void> consumed;

        BufferedSegment(Result.Segment segment) {
            this.segment = ReferenceCountUtil.retain(segment);
        }

        boolean isRow() {
            return segment instanceof Result.RowSegment;
        }

        void free() {
            if (isFreed.compareAndSet(false, true)) {
                ReferenceCountUtil.release(segment);
                if (consumed != null) {
                    consumed.tryEmitEmpty();
                }
            }
        }
    }

    /** Retains a segment without publishing it. */
    BufferedSegment buffer(Result.Segment segment) {
        BufferedSegment buffered = new BufferedSegment(segment);
        hasRows |= buffered.isRow() || segment instanceof Result.OutSegment;
        pending.add(buffered);
        return buffered;
    }

    /** Records the error of a message segment. */
    void fail(BufferedSegment message, Throwable translated) {
        message.error = translated;
        failure = translated;
    }

    /** Records an error that terminates the result, however it is read. */
    void fail(Throwable error) {
        terminalError = error;
        failure = error;
    }

    /** Records an error that only {@code Result.map} reports, because the statement itself may have succeeded. */
    void failRows(Throwable error) {
        rowFailure = error;
    }

    @Nullable
    Throwable failure() {
        return failure;
    }

    @Nullable
    Throwable rowFailure() {
        return rowFailure;
    }

    /** Returns whether a row or OUT parameters were ever buffered. */
    boolean hasRows() {
        return hasRows;
    }

    /**
     * Publishes the pending segments through the first row at once. The Mono completes when that row is consumed or
     * discarded. If no row is pending, it publishes all segments and returns null.
     */
    @Nullable
    Mono<Void> publishRow() {
        for (BufferedSegment first = pending.poll(); first != null; first = pending.poll()) {
            if (first.isRow()) {
                Sinks.Empty<Void> consumed = Sinks.empty();
                first.consumed = consumed;
                publish(first);
                return consumed.asMono();
            }
            publish(first);
        }
        return null;
    }

    /** Publishes all segments, and terminates the result. */
    void publishAll() {
        for (BufferedSegment first = pending.poll(); first != null; first = pending.poll()) {
            publish(first);
        }
        if (terminalError == null) {
            published.tryEmitComplete();
        } else {
            published.tryEmitError(terminalError);
        }
    }

    private void publish(BufferedSegment buffered) {
        if (published.tryEmitNext(buffered).isFailure()) {
            buffered.free();
        }
    }

    /** Drops the unpublished segments, and terminates the result with an error. */
    void abort(Throwable error) {
        pending.forEach(BufferedSegment::free);
        pending.clear();
        fail(error);
        publishAll();
    }

    /** Emits the segments to the only reader, which must free each. */
    Flux<BufferedSegment> segments() {
        return Flux.defer(() -> isClaimed.compareAndSet(false, true)
                ? claimed()
                : Flux.error(new IllegalStateException("a result can be read only once")));
    }

    /** Returns the published segments. {@code hide} prevents fusion, which could drop a segment without freeing it. */
    private Flux<BufferedSegment> claimed() {
        return published
                .asFlux()
                .hide()
                .doOnDiscard(BufferedSegment.class, BufferedSegment::free)
                .doOnCancel(() -> isDiscarded = true);
    }

    /** Records how the application's reader has ended. */
    void readerEnded(SignalType end) {
        readerOutcome.tryEmitValue(end != SignalType.ON_ERROR);
    }

    /** Emits false once the reader has failed, or true once it has completed or cancelled, or after a discard. */
    Mono<Boolean> whenRead() {
        return readerOutcome.asMono();
    }

    /** Returns whether a reader has subscribed and has not cancelled. It may have finished already. */
    boolean hasReader() {
        return isClaimed.get() && !isDiscarded;
    }

    /** Returns whether {@link #discard} has taken effect, or the reader has cancelled. */
    boolean isDiscarded() {
        return isDiscarded;
    }

    /** Frees the published and future segments of a result that will never be read. Does nothing if it has a reader. */
    void discard() {
        if (isClaimed.compareAndSet(false, true)) {
            isDiscarded = true;
            claimed().onErrorComplete().subscribe(BufferedSegment::free);
            readerEnded(SignalType.CANCEL);
        }
    }
}
