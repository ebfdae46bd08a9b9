package io.reactivelock.fencing.r2dbc.internal;

import io.netty.util.ReferenceCountUtil;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Row;
import io.r2dbc.spi.RowMetadata;
import io.reactivelock.fencing.internal.session.Handle;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.reactivelock.fencing.r2dbc.internal.HeldResult.Held;
import java.lang.ref.Reference;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.SynchronousSink;

/** The application's view of a {@link HeldResult}. It has the interfaces and answers of the driver's result. */
final class ReplayedResult extends Handle {
    private final HeldResult result;
    private final Driver driver;

    /** The unfiltered view, whose collection shows that the application has dropped the result. */
    private final ReplayedResult first;

    private final @Nullable Predicate<Result.Segment> filter;
    private final Runnable stopTracking;

    private ReplayedResult(Object ofDriver, RequestBarrier gate, HeldResult result, Driver driver) {
        super(ofDriver, gate);
        this.result = result;
        this.driver = driver;
        this.first = this;
        this.filter = null;
        this.stopTracking = result.hasRows() ? UnreadResults.track(this, result) : () -> {};
    }

    private ReplayedResult(ReplayedResult earlier, Predicate<Result.Segment> further) {
        super(earlier.target, earlier.gate);
        this.result = earlier.result;
        this.driver = earlier.driver;
        this.first = earlier.first;
        this.filter = earlier.filter == null ? further : earlier.filter.and(further);
        this.stopTracking = earlier.stopTracking;
    }

    static Object of(Result ofDriver, RequestBarrier gate, HeldResult result, Driver driver) {
        return new ReplayedResult(ofDriver, gate, result, driver).proxy(R2dbcHandle.INTERFACES);
    }

    /** Returns the segments behind a result, or null if that result is not replayed. */
    static @Nullable HeldResult behind(Object result) {
        return Proxy.isProxyClass(result.getClass()) && Proxy.getInvocationHandler(result) instanceof ReplayedResult own
                ? own.result
                : null;
    }

    /** Frees a result that a cancel has kept from its subscriber. */
    static void discard(Object result) {
        HeldResult held = behind(result);
        if (held != null) {
            held.discard();
        }
    }

    @Override
    @SuppressWarnings("unchecked") // the parameters of Result's methods
    protected @Nullable Object call(Method method, @Nullable Object[] arguments) throws ReflectiveOperationException {
        return switch (method.getName()) {
            case "getRowsUpdated" -> count().doFinally(result::readerEnded);
            case "filter" ->
                new ReplayedResult(this, (Predicate<Result.Segment>) only(arguments)).proxy(R2dbcHandle.INTERFACES);
            case "flatMap" ->
                flatMap((Function<Result.Segment, Publisher<?>>) only(arguments))
                        .doFinally(result::readerEnded);
            case "map" -> {
                Object function = only(arguments);
                yield map(method.getParameterTypes()[0] == BiFunction.class
                                ? (BiFunction<Row, RowMetadata, ?>) function
                                : (row, columns) -> ((Function<Row, ?>) function).apply(row))
                        .doFinally(result::readerEnded);
            }
            default -> method.invoke(target, arguments);
        };
    }

    private static Object only(@Nullable Object[] arguments) {
        Object function = arguments[0];
        if (function == null) {
            throw new IllegalArgumentException("the function for a result must not be null");
        }
        return function;
    }

    /** Tells whether rows and OUT parameters are the same to the driver, and a result of rows has a count. */
    private boolean isUnfilteredOfMariaDb() {
        return driver == Driver.MARIADB && filter == null;
    }

    private Mono<Long> count() {
        boolean countsRows = isUnfilteredOfMariaDb();
        Flux<Long> counts = read((one, sink) -> {
            if (one.segment instanceof Result.UpdateCount count) {
                sink.next(count.value());
            } else if (countsRows && (one.row != null || one.segment instanceof Result.OutSegment)) {
                sink.next(1L);
            }
        });
        return countsRows ? counts.reduce(0L, Long::sum) : counts.reduce(Long::sum);
    }

    private Flux<Object> map(BiFunction<Row, RowMetadata, ?> function) {
        Flux<Object> values = read((one, sink) -> {
            Row row = one.row;
            if (row == null && one.segment instanceof Result.RowSegment unmapped) {
                row = unmapped.row();
            } else if (isUnfilteredOfMariaDb() && one.segment instanceof Result.OutSegment out) {
                row = new OutRow(out.outParameters());
            }
            if (row != null) {
                sink.next(function.apply(row, row.getMetadata()));
            }
        });
        Throwable failure = result.failureOfRows();
        return failure == null ? values : values.concatWith(Mono.error(failure));
    }

    private <T> Flux<T> read(BiConsumer<Held, SynchronousSink<T>> reader) {
        return segments().handle((one, sink) -> {
            try {
                if (!passes(one)) {
                    return;
                }
                if (one.error == null) {
                    reader.accept(one, sink);
                } else {
                    sink.error(one.error);
                }
            } finally {
                one.free();
            }
        });
    }

    /** A segment stays valid until its publisher has ended, which takes a further share in the buffer for that time. */
    private Flux<Object> flatMap(Function<Result.Segment, Publisher<?>> function) {
        Function<Held, Publisher<Object>> each = one -> Flux.using(
                () -> {
                    Result.Segment kept = ReferenceCountUtil.retain(one.segment);
                    one.free();
                    return kept;
                },
                segment -> passes(one) ? function.apply(segment) : Mono.empty(),
                ReferenceCountUtil::release,
                false);
        return segments().concatMap(each, 0).doOnDiscard(Held.class, Held::free);
    }

    private boolean passes(Held one) {
        return filter == null || filter.test(one.segment);
    }

    private Flux<Held> segments() {
        return result.segments().doOnSubscribe(subscribed -> {
            try {
                stopTracking.run();
            } finally {
                Reference.reachabilityFence(first);
            }
        });
    }
}
