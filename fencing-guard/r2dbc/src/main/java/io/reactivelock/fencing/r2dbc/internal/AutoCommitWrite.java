package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import io.reactivelock.fencing.internal.ApplicationTransaction;
import io.reactivelock.fencing.internal.Handle;
import io.reactivelock.fencing.internal.UserStatement;
import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxSink;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;

/**
 * A result of a write in auto-commit, which runs in a checked transaction. Its last values arrive after the commit, so
 * that a subscriber who takes the first value and cancels still learns of a stale token.
 */
final class AutoCommitWrite extends Handle {
    /** The values that wait for the commit. A longer result streams, and only its end waits. */
    private static final int HELD_BACK = 256;

    private final Execution execution;
    private final Sinks.Empty<Void> release;

    private AutoCommitWrite(Object result, Execution execution, Sinks.Empty<Void> release) {
        super(result, execution.transaction.gate());
        this.execution = execution;
        this.release = release;
    }

    /** One subscription to a statement. A further result releases the values of the one before it. */
    private static final class Execution {
        private final LeasedConnection connection;
        private final UserStatement statement;
        private final ApplicationTransaction<Connection> transaction;
        private volatile Sinks.Empty<Void> last = Sinks.empty();

        /** Ends a series of bindings, because r2dbc-postgresql waits for each result to be read to its end. */
        private final Sinks.One<Boolean> stop;

        /** The release of the latest result that has a reader. The reader of the last result gets the error. */
        private volatile Sinks.@Nullable Empty<Void> read;

        Execution(
                LeasedConnection connection,
                UserStatement statement,
                ApplicationTransaction<Connection> transaction,
                Sinks.One<Boolean> stop) {
            this.stop = stop;
            this.connection = connection;
            this.statement = statement;
            this.transaction = transaction;
        }

        void emit(Object result, FluxSink<Object> sink) {
            Sinks.Empty<Void> previous = last;
            last = Sinks.empty();
            previous.tryEmitEmpty();
            Result held = (Result) new AutoCommitWrite(result, this, last).proxy(R2dbcHandle.INTERFACES);
            if (sink.isCancelled()) {
                Flux.from(held.getRowsUpdated()).onErrorComplete().subscribe(); // unread rows stall the connection
            } else {
                sink.next(held);
            }
        }
    }

    /** Runs a statement or a batch, and completes after the commit. */
    static Flux<Object> results(
            LeasedConnection connection,
            Object owner,
            Publisher<?> request,
            UserStatement statement,
            boolean isSeries) {
        return Flux.create(sink -> {
            AtomicReference<@Nullable Execution> started = new AtomicReference<>();
            Sinks.One<Boolean> stop = Sinks.one();
            sink.onCancel(() -> stop.tryEmitValue(true));
            connection
                    .inOwnTransaction(
                            statement,
                            transaction -> Mono.defer(() -> {
                                Execution execution = new Execution(connection, statement, transaction, stop);
                                Flux<?> results = isSeries
                                        ? R2dbcHandle.gated(owner, request, transaction, true)
                                                .takeUntilOther(stop.asMono())
                                        : Flux.from(request);
                                started.set(execution);
                                return sink.isCancelled()
                                        ? Mono.empty()
                                        : results.doOnNext(result -> execution.emit(result, sink))
                                                .then();
                            }))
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
            LeasedConnection connection, Object owner, Publisher<?> request, UserStatement statement) {
        return Flux.defer(() -> {
            Sinks.One<ApplicationTransaction<Connection>> begun = Sinks.one();
            Sinks.Empty<Void> read = Sinks.empty();
            Mono<Void> committed = connection
                    .inOwnTransaction(
                            statement,
                            transaction -> Mono.fromRunnable(() -> begun.tryEmitValue(transaction))
                                    .then(read.asMono()))
                    .cache();
            Flux<Object> values = Mono.firstWithSignal(begun.asMono(), committed.then(Mono.empty()))
                    .flatMapMany(transaction -> gated(owner, request, transaction));
            return heldBack(values.doFinally(end -> read.tryEmitEmpty()), committed);
        });
    }

    @Override
    protected @Nullable Object call(Method method, @Nullable Object[] arguments) throws ReflectiveOperationException {
        Object value = method.invoke(target, arguments);
        if (value instanceof Result filtered) {
            return new AutoCommitWrite(filtered, execution, release).proxy(R2dbcHandle.INTERFACES);
        }
        if (!(value instanceof Publisher<?> request)) {
            return value;
        }
        return R2dbcHandle.like(request, Flux.defer(() -> {
            // r2dbc-postgresql sends a bound statement only when its result is read
            if (gate.isRevoked()) {
                return release.asMono().thenMany(values(execution.connection, target, request, execution.statement));
            }
            execution.read = release;
            Runnable stop = () -> execution.stop.tryEmitValue(true);
            Flux<Object> values = gated(target, request, execution.transaction)
                    .doOnError(e -> stop.run())
                    .doOnCancel(stop);
            return heldBack(values, release.asMono());
        }));
    }

    private static Flux<Object> gated(
            Object owner, Publisher<?> request, ApplicationTransaction<Connection> transaction) {
        return R2dbcHandle.gated(owner, Flux.from(request).doOnError(transaction.gate()::doom), transaction, false);
    }

    private static Flux<Object> heldBack(Flux<Object> values, Mono<Void> release) {
        Queue<Object> held = new ArrayDeque<>();
        return values.handle((value, sink) -> {
                    held.add(value);
                    if (held.size() > HELD_BACK) {
                        sink.next(held.remove());
                    }
                })
                .concatWith(release.thenMany(Flux.defer(() -> Flux.fromIterable(held))));
    }
}
