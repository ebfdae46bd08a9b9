package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Row;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.r2dbc.internal.BarrierHandler.Origin;
import io.reactivelock.fencing.r2dbc.internal.BufferedResult.BufferedSegment;
import io.reactivelock.sql.internal.drivers.MySqlDrivers;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import io.reactivelock.sql.internal.drivers.PostgresDrivers;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxSink;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Executes a request that the guard must follow with a step of its own, usually the commit of an auto-commit write. It
 * buffers the results, runs that step, and only then emits them. The commit therefore does not depend on the
 * subscriber's demand, and the subscriber sees only committed writes. Large query results are an exception, and so is
 * SQL that leaves its own transaction open.
 *
 * <p>{@link FencedR2dbcConnection} creates one for each subscription. It holds the connection's queue until the step
 * has ended, and runs on the driver's threads. Any thread may cancel. An auto-commit write that was sent still commits
 * after a cancel, unless a lease is lost and the guard can roll it back.
 *
 * <pre>
 * event                                      effect
 * -----------------------------------------  -------------------------------------------------------------------
 * a cancel before the request is sent        nothing is sent
 * a cancel afterwards                        the request runs to its end, and results not yet emitted are freed
 * a query exceeds its {@link RowWindow}      the earliest rows stream, and the guard waits until they are read
 * the reader of such a stream cancels        a cursor stops; any other result is read to its end, and dropped
 * the step succeeds                          all results are emitted, with the errors that they contain
 * the prepared statement was out of date     it runs once more, as the driver would run it in auto-commit
 * the step fails, or the connection is gone  the buffered results are dropped, and one error replaces them
 * </pre>
 */
final class BufferedRequest {

    private static final String IN_FAILED_SQL_TRANSACTION = "25P02";

    private final R2dbcSession session;
    private final DriverKind driver;
    private final UserRequest request;
    private final FluxSink<Object> subscriber;
    private final TransactionController controller;
    private final ContextView sender;
    private final Runnable releaseQueue;

    // These fields need no lock: the driver signals serially, and the guard's step follows its last signal.
    private final Deque<PendingResult> results = new ArrayDeque<>(2);

    /** The output of a publisher that emits no {@code Result}, such as the row count of {@code copyIn}. */
    private final List<Object> values = new ArrayList<>(0);

    private final RowWindow window;

    /** The error of the request's publisher, as opposed to an error inside one of its results. */
    private @Nullable Throwable failure;

    /** The only result, if the publisher has completed before the commit. Its reader then gets the outcome. */
    private volatile @Nullable BufferedResult streaming;

    /** A driver's result whose segments have not all been published yet. */
    private final class PendingResult {
        private final Result delegate;
        private final RequestBarrier barrier;
        private final BufferedResult result = new BufferedResult();
        private final List<BufferedSegment> errors = new ArrayList<>(0);
        private @Nullable BufferedSegment latest;
        private boolean isEmitted;

        PendingResult(Result delegate, RequestBarrier barrier) {
            this.delegate = delegate;
            this.barrier = barrier;
        }

        /** Buffers a segment, and returns whether it is a row. */
        boolean buffer(Result.Segment segment) {
            latest = result.buffer(segment);
            if (segment instanceof Result.Message message
                    && (driver != DriverKind.POSTGRESQL || PostgresDrivers.isError(message))) {
                errors.add(latest);
            }
            return latest.isRow();
        }

        /** Stores the row of the latest segment. It returns a dummy value, because {@code map} forbids null. */
        boolean mapped(Row row) {
            Objects.requireNonNull(latest).row = row;
            return true;
        }

        /** Emits the result to the subscriber once, or discards it after a cancellation. */
        void emit() {
            if (isEmitted) {
                return;
            }
            isEmitted = true;
            if (subscriber.isCancelled()) {
                result.discard();
            } else {
                subscriber.next(ReplayedResult.of(delegate, barrier, result, driver));
            }
        }
    }

    private record GeneratedKey(Row row) implements Result.RowSegment {}

    private record Count(long value) implements Result.UpdateCount {}

    private BufferedRequest(
            TransactionController controller, QueuedRequest queued, UserRequest request, FluxSink<Object> subscriber) {
        this.releaseQueue = queued.holdQueue();
        this.sender = queued.context();
        this.controller = controller;
        this.session = controller.session;
        this.driver = DriverKind.of(session);
        this.window = new RowWindow(session);
        this.request = request;
        this.subscriber = subscriber;
    }

    /** Returns a Flux that executes the request at the head of the queue, and emits its results or values. */
    static Flux<Object> run(
            TransactionController controller, QueuedRequest queued, UserRequest request, boolean isAutoCommit) {
        Supplier<UserRequest> retry =
                isAutoCommit && !request.statement().mayChangeTransaction() ? request.retry() : null;
        return Flux.create(sink ->
                        new BufferedRequest(controller, queued, request, sink).start(request.publisher(), retry))
                .doOnDiscard(Result.class, ReplayedResult::discard);
    }

    private void start(Publisher<?> delegate, @Nullable Supplier<UserRequest> retry) {
        controller
                .startExecution(request.statement(), sender)
                .run(barrier -> subscriber.isCancelled() ? Mono.empty() : readAll(delegate, barrier), this::isCancelled)
                .onErrorStop() // G11: the subscriber's onErrorContinue must not skip a failed check
                .subscribe(
                        isUsable -> {
                            if (retry != null && isUsable && hasFailedDriverRetry()) {
                                results.clear();
                                start(Flux.defer(() -> retry.get().publisher()), null);
                            } else {
                                releaseQueue.run();
                                emitResults(isUsable);
                            }
                        },
                        error -> {
                            releaseQueue.run();
                            abort(error);
                        },
                        null,
                        Context.of(subscriber.contextView()));
    }

    /**
     * Returns whether the driver's own retry has failed because of the guard's transaction. r2dbc-postgresql 1.1
     * prepares and runs a statement again if a table has changed since its last use, but the first attempt has aborted
     * the transaction by then. Nothing else causes SQLSTATE 25P02 in the first statement of a transaction.
     */
    private boolean hasFailedDriverRetry() {
        return driver == DriverKind.POSTGRESQL
                && failure == null
                && statementFailure() instanceof R2dbcException error
                && IN_FAILED_SQL_TRANSACTION.equals(error.getSqlState())
                && results.stream().noneMatch(pending -> pending.result.hasRows());
    }

    private Mono<Void> readAll(Publisher<?> delegate, RequestBarrier barrier) {
        Flux<?> reply = Flux.from(delegate)
                .onErrorResume(e -> barrier.failed(e)
                        .doOnNext(translated -> failure = translated)
                        .then(Mono.empty()));
        Flux<?> read = request.emitsResults()
                ? reply.concatMap(result -> read((Result) result, barrier))
                : reply.doOnNext(values::add);
        return barrier.pendingCalls().during(read.then());
    }

    /** Buffers one result. It uses {@code filter}, which sees the driver's own segments even through a proxy. */
    private Mono<Void> read(Result delegate, RequestBarrier barrier) {
        PendingResult pending = new PendingResult(delegate, barrier);
        results.add(pending);
        if (hasSyntheticKey()) {
            return readKey(pending);
        }
        Flux<?> mapped = Flux.defer(() -> delegate.filter(pending::buffer).map((row, columns) -> pending.mapped(row)));
        Flux<Object> rows =
                new BarrierHandler(delegate, barrier, session, null, Origin.WORK).track(mapped, /* isBatch= */ false);
        Mono<Void> all = request.statement().has(StatementKind.WRITE)
                ? rows.then()
                : rows.concatMap(row -> makeRoom().then(Mono.just(row)), 0)
                        .takeUntil(row -> shouldCancelCursor(pending))
                        .then();
        return all.doOnError(pending.result::fail).onErrorComplete().then(Mono.defer(() -> translateErrors(pending)));
    }

    /**
     * Returns whether to cancel a result that nobody reads, which closes its cursor. The MySQL drivers (1.4) would
     * still read every row, and leak some. SQL that may begin or end a transaction, such as a procedure call, is read
     * to its end, because the guard must see its errors.
     */
    private boolean shouldCancelCursor(PendingResult pending) {
        return pending.result.isDiscarded()
                && driver == DriverKind.POSTGRESQL
                && !request.statement().mayChangeTransaction();
    }

    private Mono<Void> translateErrors(PendingResult pending) {
        return pending.errors.isEmpty()
                ? Mono.empty()
                : Flux.fromIterable(pending.errors)
                        .concatMap(message -> pending.barrier
                                .failed(((Result.Message) message.segment).exception())
                                .doOnNext(translated -> pending.result.fail(message, translated)))
                        .then();
    }

    /** Counts a new row, publishes the rows that exceed the window, and completes when the next may be fetched. */
    private Mono<Void> makeRoom() {
        int excess = window.add();
        if (excess == 0) {
            return Mono.empty();
        }
        List<Mono<Void>> consumed = new ArrayList<>(excess);
        for (int i = 0; i < excess; i++) {
            consumed.add(publishEarliestRow());
        }
        return window.awaitRoom(consumed);
    }

    private Mono<Void> publishEarliestRow() {
        while (true) {
            PendingResult earliest = results.element();
            if (!earliest.isEmitted) {
                earliest.emit();
                completeIfUnread(earliest.result);
            }
            Mono<Void> consumed = earliest.result.publishRow();
            if (consumed != null) {
                return consumed;
            }
            results.remove().result.publishAll();
        }
    }

    /**
     * Completes the publisher early if a streaming result has no reader yet, for an operator such as {@code single()},
     * which passes the result on only then. For a bound statement, r2dbc-postgresql also emits one result and completes
     * before any row is read.
     */
    private void completeIfUnread(BufferedResult result) {
        if (driver == DriverKind.POSTGRESQL && request.isBound() && !result.hasReader() && !result.isDiscarded()) {
            streaming = result;
            subscriber.complete();
        }
    }

    private boolean isCancelled() {
        BufferedResult result = streaming;
        return subscriber.isCancelled() || (result != null && result.isDiscarded());
    }

    /**
     * Returns whether r2dbc-mariadb 1.4 synthesizes the row with the generated key, because MySQL has no RETURNING.
     * Such a result cannot emit segments.
     */
    private boolean hasSyntheticKey() {
        return request.returnsKeys()
                && driver == DriverKind.MARIADB
                && request.statement().isOnly(StatementKind.WRITE)
                && MySqlDrivers.productOf(PooledConnections.unwrap(session.connection()))
                        .equalsIgnoreCase("MySQL");
    }

    /**
     * Buffers a synthetic key, and queries {@code ROW_COUNT()} for the update count. The driver signals an error if
     * several rows were inserted, and only the count distinguishes that error from a failed statement.
     */
    private Mono<Void> readKey(PendingResult pending) {
        BufferedResult result = pending.result;
        Mono<Long> count = session.send(Sql.of("SELECT ROW_COUNT()"))
                .map(reply -> Long.valueOf(String.valueOf(reply.rows().get(0).get(0))));
        return Flux.defer(() -> pending.delegate.map((row, columns) -> result.buffer(new GeneratedKey(row))))
                .doOnError(result::failRows)
                .onErrorComplete()
                .then(count)
                .flatMap(rows -> rows < 0 ? Mono.empty() : Mono.just(result.buffer(new Count(rows))))
                .switchIfEmpty(
                        Mono.defer(() -> Mono.justOrEmpty(result.rowFailure()).flatMap(Mono::error)))
                .then()
                .onErrorResume(e -> pending.barrier
                        .failed(Objects.requireNonNullElse(result.rowFailure(), e))
                        .doOnNext(result::fail)
                        .then());
    }

    /**
     * Emits the buffered results. If the statement has failed and the connection is unusable, it emits only the error,
     * because the server may have rolled back.
     */
    private void emitResults(boolean isUsable) {
        Throwable error = statementFailure();
        if (!isUsable && error != null) {
            abort(error);
            return;
        }
        values.forEach(subscriber::next);
        for (PendingResult pending : results) {
            pending.result.publishAll();
            pending.emit();
        }
        PendingResult last = results.peekLast();
        finish(last != null && last.result.failure() != null && last.result.hasReader() ? null : failure);
    }

    private @Nullable Throwable statementFailure() {
        for (PendingResult pending : results) {
            if (pending.result.failure() != null) {
                return pending.result.failure();
            }
        }
        return failure;
    }

    /**
     * Drops the buffered results, and reports an error in the first one, as drivers do. The publisher fails too unless
     * that result has a reader, so that a subscriber that ignores results cannot miss a rejected commit.
     */
    private void abort(Throwable cause) {
        // Only a stale token or an unknown outcome matters more than the statement's own error.
        boolean takesPrecedence = cause instanceof StaleTokenException
                || (cause instanceof FencingGuardException guardError && guardError.isOutcomeUnknown());
        Throwable error = takesPrecedence ? cause : Objects.requireNonNullElse(statementFailure(), cause);
        results.forEach(pending -> pending.result.abort(error));
        PendingResult first = results.peek();
        if (first != null) {
            first.emit();
        }
        finish(first != null && first.result.hasReader() ? null : error);
    }

    private void finish(@Nullable Throwable error) {
        if (error == null) {
            subscriber.complete();
        } else if (!isCancelled()) {
            subscriber.error(error);
        }
    }
}
