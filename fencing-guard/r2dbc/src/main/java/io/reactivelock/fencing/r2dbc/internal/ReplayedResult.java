package io.reactivelock.fencing.r2dbc.internal;

import io.netty.util.ReferenceCountUtil;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Row;
import io.r2dbc.spi.RowMetadata;
import io.reactivelock.fencing.internal.session.Handle;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.reactivelock.fencing.r2dbc.internal.BufferedResult.BufferedSegment;
import java.lang.ref.Reference;
import java.lang.reflect.Method;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.SynchronousSink;

/**
 * The invocation handler of the {@link Result} that an application gets from a {@link BufferedRequest}, usually for an
 * auto-commit write. The guard consumes the driver's result itself before it commits, so this class implements
 * {@code map}, {@code flatMap}, {@code filter} and {@code getRowsUpdated} on a {@link BufferedResult}, as that driver
 * would. A result and its filtered views can be consumed once in total, on any thread.
 */
final class ReplayedResult extends Handle {
    private final BufferedResult result;
    private final DriverKind driver;

    /**
     * The unfiltered result. Filtered views keep it reachable, so that {@link UnreadResultCleaner} frees nothing early.
     */
    private final ReplayedResult root;

    private final @Nullable Predicate<Result.Segment> filter;
    private final Runnable stopTracking;

    private ReplayedResult(Object delegate, RequestBarrier barrier, BufferedResult result, DriverKind driver) {
        super(delegate, barrier);
        this.result = result;
        this.driver = driver;
        this.root = this;
        this.filter = null;
        this.stopTracking = result.hasRows() ? UnreadResultCleaner.track(this, result) : () -> {};
    }

    private ReplayedResult(ReplayedResult parent, Predicate<Result.Segment> predicate) {
        super(parent.target, parent.barrier);
        this.result = parent.result;
        this.driver = parent.driver;
        this.root = parent.root;
        this.filter = parent.filter == null ? predicate : parent.filter.and(predicate);
        this.stopTracking = parent.stopTracking;
    }

    static Object of(Result delegate, RequestBarrier barrier, BufferedResult result, DriverKind driver) {
        return new ReplayedResult(delegate, barrier, result, driver).proxy(BarrierHandler.INTERFACES);
    }

    /** Returns the buffer of a replayed result, or null for any other object. */
    static @Nullable BufferedResult bufferOf(Object result) {
        return BarrierHandler.handlerOf(result) instanceof ReplayedResult replayed ? replayed.result : null;
    }

    /** Frees a result that a cancelled subscriber has never received. */
    static void discard(Object result) {
        BufferedResult buffer = bufferOf(result);
        if (buffer != null) {
            buffer.discard();
        }
    }

    @Override
    @SuppressWarnings("unchecked") // the parameters of Result's methods
    protected @Nullable Object call(Method method, @Nullable Object[] arguments) throws ReflectiveOperationException {
        return switch (method.getName()) {
            case "getRowsUpdated" -> count().doFinally(result::readerEnded);
            case "filter" ->
                new ReplayedResult(this, (Predicate<Result.Segment>) requireFunction(arguments))
                        .proxy(BarrierHandler.INTERFACES);
            case "flatMap" ->
                flatMap((Function<Result.Segment, Publisher<?>>) requireFunction(arguments))
                        .doFinally(result::readerEnded);
            case "map" -> {
                Object function = requireFunction(arguments);
                yield map(method.getParameterTypes()[0] == BiFunction.class
                                ? (BiFunction<Row, RowMetadata, ?>) function
                                : (row, columns) -> ((Function<Row, ?>) function).apply(row))
                        .doFinally(result::readerEnded);
            }
            default -> method.invoke(target, arguments);
        };
    }

    private static Object requireFunction(@Nullable Object[] arguments) {
        Object function = arguments[0];
        if (function == null) {
            throw new IllegalArgumentException("the function for a result must not be null");
        }
        return function;
    }

    /** Returns whether OUT parameters count as a row and rows as updates, as in r2dbc-mariadb 1.4 without a filter. */
    private boolean isUnfilteredMariaDbResult() {
        return driver == DriverKind.MARIADB && filter == null;
    }

    private Mono<Long> count() {
        boolean countsRows = isUnfilteredMariaDbResult();
        Flux<Long> counts = read((buffered, sink) -> {
            if (buffered.segment instanceof Result.UpdateCount count) {
                sink.next(count.value());
            } else if (countsRows && (buffered.row != null || buffered.segment instanceof Result.OutSegment)) {
                sink.next(1L);
            }
        });
        return countsRows ? counts.reduce(0L, Long::sum) : counts.reduce(Long::sum);
    }

    private Flux<Object> map(BiFunction<Row, RowMetadata, ?> function) {
        Flux<Object> values = read((buffered, sink) -> {
            Row row = buffered.row;
            if (row == null && buffered.segment instanceof Result.RowSegment unmapped) {
                row = unmapped.row();
            } else if (isUnfilteredMariaDbResult() && buffered.segment instanceof Result.OutSegment out) {
                row = new OutParametersRow(out.outParameters());
            }
            if (row != null) {
                sink.next(function.apply(row, row.getMetadata()));
            }
        });
        Throwable failure = result.rowFailure();
        return failure == null ? values : values.concatWith(Mono.error(failure));
    }

    /** Passes each matching segment to the reader, and frees every segment. A matching error segment fails the Flux. */
    private <T> Flux<T> read(BiConsumer<BufferedSegment, SynchronousSink<T>> reader) {
        return segments().handle((buffered, sink) -> {
            try {
                if (!matchesFilter(buffered)) {
                    return;
                }
                if (buffered.error == null) {
                    reader.accept(buffered, sink);
                } else {
                    sink.error(buffered.error);
                }
            } finally {
                buffered.free();
            }
        });
    }

    /**
     * Implements {@code Result.flatMap}, and retains each segment's buffer until the function's publisher has ended. An
     * error segment goes to the function instead of failing the Flux.
     */
    private Flux<Object> flatMap(Function<Result.Segment, Publisher<?>> function) {
        Function<BufferedSegment, Publisher<Object>> each = buffered -> Flux.using(
                () -> {
                    Result.Segment kept = ReferenceCountUtil.retain(buffered.segment);
                    buffered.free();
                    return kept;
                },
                segment -> matchesFilter(buffered) ? function.apply(segment) : Mono.empty(),
                ReferenceCountUtil::release,
                false);
        return segments().concatMap(each, 0).doOnDiscard(BufferedSegment.class, BufferedSegment::free);
    }

    private boolean matchesFilter(BufferedSegment buffered) {
        return filter == null || filter.test(buffered.segment);
    }

    private Flux<BufferedSegment> segments() {
        return result.segments().doOnSubscribe(subscribed -> {
            try {
                stopTracking.run();
            } finally {
                Reference.reachabilityFence(root);
            }
        });
    }
}
