package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Result;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.internal.Gate;
import io.reactivelock.fencing.internal.Handle;
import io.reactivelock.fencing.internal.StatementKind;
import io.reactivelock.fencing.internal.UserStatement;
import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxSink;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;

/**
 * A result of a statement that the guard must follow with a step of its own, usually a write in auto-commit and its
 * checked commit. The values and errors arrive after that step, so that a subscriber acts only on what is committed, and
 * learns of a stale token even if it takes the first value and cancels.
 */
final class WatchedRequest extends Handle {

    /** The values of a query that wait for the commit. A longer result streams. All values of a write wait. */
    private static final int HELD_BACK = 256;

    /** The SQLSTATEs of notices and warnings. */
    private static final Pattern NO_ERROR = Pattern.compile("0[012].*");

    private final Execution execution;
    private final Sinks.Empty<Void> release;

    private WatchedRequest(Object result, Execution execution, Sinks.Empty<Void> release) {
        super(result, execution.gate);
        this.execution = execution;
        this.release = release;
    }

    /** The guard's steps around a statement. */
    @FunctionalInterface
    interface Steps {
        /**
         * Prepares the statement, runs the body, waits for the requests at its gate, and takes the last step.
         *
         * @param body completes when it has subscribed to its last request
         */
        Mono<Void> around(Function<Gate, Mono<Void>> body);
    }

    /** One subscription to a statement. A further result releases the values of the one before it. */
    private static final class Execution {
        private final LeasedConnection connection;
        private final UserStatement statement;
        private final Gate gate;
        private volatile Sinks.Empty<Void> last = Sinks.empty();

        /** Ends a series of bindings, because r2dbc-postgresql waits for each result to be read to its end. */
        private final Sinks.One<Boolean> stop;

        /** The release of the latest result that has a reader. The reader of the last result gets the error. */
        private volatile Sinks.@Nullable Empty<Void> read;

        Execution(LeasedConnection connection, UserStatement statement, Gate gate, Sinks.One<Boolean> stop) {
            this.stop = stop;
            this.connection = connection;
            this.statement = statement;
            this.gate = gate;
        }

        void emit(Object result, FluxSink<Object> sink) {
            Sinks.Empty<Void> previous = last;
            last = Sinks.empty();
            previous.tryEmitEmpty();
            Result held = (Result) new WatchedRequest(result, this, last).proxy(R2dbcHandle.INTERFACES);
            if (sink.isCancelled()) {
                Flux.from(held.getRowsUpdated()).onErrorComplete().subscribe(); // unread rows stall the connection
            } else {
                sink.next(held);
            }
        }
    }

    /** Runs a statement or a batch, and completes after the guard's last step. */
    static Flux<Object> results(
            LeasedConnection connection, Steps steps, Object owner, Publisher<?> request, UserStatement statement) {
        return Flux.create(sink -> {
            AtomicReference<@Nullable Execution> started = new AtomicReference<>();
            Sinks.One<Boolean> stop = Sinks.one();
            sink.onCancel(() -> stop.tryEmitValue(true));
            steps.around(gate -> {
                        Execution execution = new Execution(connection, statement, gate, stop);
                        Flux<?> results = statement.has(StatementKind.SERIES)
                                ? R2dbcHandle.gated(owner, request, gate, connection.session(), true)
                                        .takeUntilOther(stop.asMono())
                                : Flux.from(request)
                                        .onErrorResume(e -> gate.failed(e).flatMap(Mono::error));
                        started.set(execution);
                        return sink.isCancelled()
                                ? Mono.empty()
                                : gate.waits()
                                        .during(results.doOnNext(result -> execution.emit(result, sink))
                                                .then());
                    })
                    .onErrorStop()
                    .subscribe(
                            null,
                            e -> end(started.get(), e, sink),
                            () -> end(started.get(), null, sink),
                            Context.of(sink.contextView()));
        });
    }

    private static void end(@Nullable Execution execution, @Nullable Throwable error, FluxSink<Object> sink) {
        boolean hasReader = execution != null && execution.read == execution.last;
        if (execution != null) {
            if (error == null) {
                execution.last.tryEmitEmpty();
            } else {
                execution.last.tryEmitError(error);
            }
        }
        if (error == null || hasReader) {
            sink.complete();
        } else if (!sink.isCancelled()) {
            sink.error(error);
        }
    }

    /** Runs a request that emits values, such as a COPY, or a result that is read after its execution has ended. */
    static Flux<Object> values(
            LeasedConnection connection, Steps steps, Object owner, Publisher<?> request, UserStatement statement) {
        return Flux.deferContextual(context -> {
            Sinks.One<Gate> begun = Sinks.one();
            Sinks.Empty<Void> read = Sinks.empty();
            Sinks.Empty<Void> ended = Sinks.empty();
            steps.around(gate -> read.asMono().doFirst(() -> begun.tryEmitValue(gate)))
                    .doOnTerminate(begun::tryEmitEmpty)
                    .subscribe(null, ended::tryEmitError, ended::tryEmitEmpty, Context.of(context));
            Flux<Object> values = begun.asMono()
                    .flatMapMany(gate -> R2dbcHandle.gated(owner, request, gate, connection.session(), false))
                    .doOnTerminate(read::tryEmitEmpty)
                    .doOnCancel(read::tryEmitEmpty);
            return heldBack(values, ended.asMono(), statement);
        });
    }

    @Override
    protected @Nullable Object call(Method method, @Nullable Object[] arguments) throws ReflectiveOperationException {
        Object value = method.invoke(target, notingErrors(method, arguments));
        if (value instanceof Result filtered) {
            return new WatchedRequest(filtered, execution, release).proxy(R2dbcHandle.INTERFACES);
        }
        if (!(value instanceof Publisher<?> request)) {
            return value;
        }
        return R2dbcHandle.like(request, Flux.defer(() -> {
            if (gate.isRevoked()) {
                return release.asMono().thenMany(execution.connection.readLate(target, request, execution.statement));
            }
            execution.read = release;
            Runnable stop = () -> execution.stop.tryEmitValue(true);
            Flux<Object> values = R2dbcHandle.gated(target, request, gate, execution.connection.session(), false)
                    .doOnError(e -> stop.run())
                    .doOnCancel(stop);
            return heldBack(values, release.asMono(), execution.statement);
        }));
    }

    /** A reader of segments gets the server's error as a message, and the guard's last step must know of it too. */
    @SuppressWarnings("unchecked") // the parameters of Result's two methods for segments
    private @Nullable Object[] notingErrors(Method method, @Nullable Object[] arguments) {
        Function<Result.Segment, Result.Segment> note = segment -> {
            if (segment instanceof Result.Message message
                    && !NO_ERROR.matcher(String.valueOf(message.sqlState())).matches()) {
                gate.noteFailedRequest();
            }
            return segment;
        };
        if (method.getName().equals("flatMap") && arguments[0] instanceof Function<?, ?> reader) {
            return new Object[] {note.andThen((Function<Result.Segment, ?>) reader)};
        }
        if (method.getName().equals("filter") && arguments[0] instanceof Predicate<?> filter) {
            Predicate<Result.Segment> noting =
                    segment -> ((Predicate<Result.Segment>) filter).test(note.apply(segment));
            return new Object[] {noting};
        }
        return arguments;
    }

    /** The values before an error arrive too, as on the bare driver. */
    private static Flux<Object> heldBack(Flux<Object> values, Mono<Void> release, UserStatement statement) {
        Queue<Object> held = new ArrayDeque<>();
        Flux<Object> rest = Flux.defer(() -> Flux.fromIterable(held));
        return values.handle((value, sink) -> {
                    held.add(value);
                    if (held.size() > HELD_BACK && statement.weight() != StatementKind.WRITE) {
                        sink.next(held.remove());
                    }
                })
                .onErrorResume(e -> release.onErrorResume(
                                last -> last instanceof FencingException ? Mono.error(e) : Mono.empty())
                        .thenMany(rest)
                        .concatWith(Mono.error(e)))
                .concatWith(release.thenMany(rest));
    }
}
