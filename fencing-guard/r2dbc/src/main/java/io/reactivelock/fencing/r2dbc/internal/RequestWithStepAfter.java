package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Row;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.r2dbc.internal.HeldResult.Held;
import io.reactivelock.sql.internal.drivers.MySqlDrivers;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import io.reactivelock.sql.internal.drivers.PostgresMessages;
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

/**
 * One subscription to a request that the guard must follow with a step of its own, usually a write in auto-commit and
 * its checked commit. The guard reads the results itself, takes its step, and only then emits them. The step therefore
 * needs nothing from the subscriber, and the subscriber acts only on what is committed.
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
 * the step fails, or the connection is gone  the held results are dropped, and one error takes their place
 * </pre>
 */
final class RequestWithStepAfter {

    private static final String ABORTED = "25P02";

    private final R2dbcSession session;
    private final Driver driver;
    private final UserRequest request;
    private final FluxSink<Object> subscriber;
    private final Supplier<GuardSteps> steps;
    private final Runnable passTurn;

    // The driver's signals follow each other, and the last step follows them.
    private final Deque<Slot> slots = new ArrayDeque<>(2);
    private final List<Object> values = new ArrayList<>(0);
    private final RowWindow window;
    private @Nullable Throwable failure;

    /** The only result, if the publisher has completed before the commit. Its reader then gets the outcome. */
    private volatile @Nullable HeldResult streaming;

    /** A result that still holds segments, or may get some. */
    private final class Slot {
        private final Result ofDriver;
        private final RequestBarrier gate;
        private final HeldResult result = new HeldResult();
        private final List<Held> errors = new ArrayList<>(0);
        private @Nullable Held latest;
        private boolean isEmitted;

        Slot(Result ofDriver, RequestBarrier gate) {
            this.ofDriver = ofDriver;
            this.gate = gate;
        }

        boolean hold(Result.Segment segment) {
            latest = result.hold(segment);
            if (segment instanceof Result.Message message
                    && (driver != Driver.POSTGRESQL || PostgresMessages.isError(message))) {
                errors.add(latest);
            }
            return latest.isRow();
        }

        boolean mapped(Row row) {
            Objects.requireNonNull(latest).row = row;
            return true;
        }

        void emit() {
            if (isEmitted) {
                return;
            }
            isEmitted = true;
            if (subscriber.isCancelled()) {
                result.discard();
            } else {
                subscriber.next(ReplayedResult.of(ofDriver, gate, result, driver));
            }
        }
    }

    private record Key(Row row) implements Result.RowSegment {}

    private record Count(long value) implements Result.UpdateCount {}

    private RequestWithStepAfter(
            R2dbcSession session,
            Supplier<GuardSteps> steps,
            UserRequest request,
            FluxSink<Object> subscriber,
            Runnable passTurn) {
        this.session = session;
        this.driver = Driver.of(session);
        this.window = new RowWindow(session);
        this.steps = steps;
        this.request = request;
        this.subscriber = subscriber;
        this.passTurn = passTurn;
    }

    /**
     * Returns the results or values of a request that has its turn.
     *
     * @param isAutoCommitStatement whether the connection is in auto-commit
     */
    static Flux<Object> run(
            R2dbcSession session,
            QueuedRequest turn,
            Supplier<GuardSteps> steps,
            UserRequest request,
            boolean isAutoCommitStatement) {
        Supplier<UserRequest> again =
                isAutoCommitStatement && !request.statement().mayChangeTransaction() ? request.again() : null;
        return Flux.create(sink -> new RequestWithStepAfter(session, steps, request, sink, turn.keep())
                        .start(request.publisher(), again))
                .doOnDiscard(Result.class, ReplayedResult::discard);
    }

    private void start(Publisher<?> ofDriver, @Nullable Supplier<UserRequest> again) {
        steps.get()
                .around(gate -> subscriber.isCancelled() ? Mono.empty() : readAll(ofDriver, gate), this::isCancelled)
                .onErrorStop() // G11
                .subscribe(
                        isUsable -> {
                            if (again != null && isUsable && hasSpoiledRepeat()) {
                                slots.clear();
                                start(Flux.defer(() -> again.get().publisher()), null);
                            } else {
                                passTurn.run();
                                end(isUsable);
                            }
                        },
                        error -> {
                            passTurn.run();
                            withhold(error);
                        },
                        null,
                        Context.of(subscriber.contextView()));
    }

    /**
     * r2dbc-postgresql prepares a statement again and repeats it if a table has changed since its last use. Its first
     * try has aborted the guard's transaction by then, which nothing else can do before a statement has started.
     */
    private boolean hasSpoiledRepeat() {
        return driver == Driver.POSTGRESQL
                && failure == null
                && ownFailure() instanceof R2dbcException error
                && ABORTED.equals(error.getSqlState())
                && slots.stream().noneMatch(slot -> slot.result.hasRows());
    }

    private Mono<Void> readAll(Publisher<?> ofDriver, RequestBarrier gate) {
        Flux<?> reply = Flux.from(ofDriver)
                .onErrorResume(e -> gate.failed(e)
                        .doOnNext(explained -> failure = explained)
                        .then(Mono.empty()));
        Flux<?> read = request.emitsResults()
                ? reply.concatMap(result -> read((Result) result, gate))
                : reply.doOnNext(values::add);
        return gate.pendingCalls().during(read.then());
    }

    /** Reads with {@code filter}, because that shows the driver's own segments even through a proxy. */
    private Mono<Void> read(Result ofDriver, RequestBarrier gate) {
        Slot slot = new Slot(ofDriver, gate);
        slots.add(slot);
        if (hasSyntheticKey()) {
            return readKey(slot);
        }
        Flux<Object> rows =
                gated(slot, Flux.defer(() -> ofDriver.filter(slot::hold).map((row, columns) -> slot.mapped(row))));
        Mono<Void> all = request.statement().has(StatementKind.WRITE)
                ? rows.then()
                : rows.concatMap(row -> makeRoom().then(Mono.just(row)), 0)
                        .takeUntil(row -> isPointless(slot))
                        .then();
        return all.doOnError(slot.result::fail).onErrorComplete().then(Mono.defer(() -> explainErrors(slot)));
    }

    private Flux<Object> gated(Slot slot, Publisher<?> values) {
        return R2dbcHandle.gated(
                slot.ofDriver, values, slot.gate, session, R2dbcHandle.Origin.WORK, /* isSeries= */ false);
    }

    /**
     * Tells whether to cancel the driver's result, which stops a cursor. The drivers for MySQL would still read every
     * row, and leak some. The last step depends on an error in the rest of a procedure or a script.
     */
    private boolean isPointless(Slot slot) {
        return slot.result.isDiscarded()
                && driver == Driver.POSTGRESQL
                && !request.statement().mayChangeTransaction();
    }

    private Mono<Void> explainErrors(Slot slot) {
        return slot.errors.isEmpty()
                ? Mono.empty()
                : Flux.fromIterable(slot.errors)
                        .concatMap(held -> slot.gate
                                .failed(((Result.Message) held.segment).exception())
                                .doOnNext(explained -> slot.result.fail(held, explained)))
                        .then();
    }

    /** Counts a new row, releases the rows that exceed the window, and completes when the next may be fetched. */
    private Mono<Void> makeRoom() {
        int excess = window.add();
        if (excess == 0) {
            return Mono.empty();
        }
        List<Mono<Void>> consumed = new ArrayList<>(excess);
        for (int i = 0; i < excess; i++) {
            consumed.add(releaseEarliestRow());
        }
        return window.awaitRoom(consumed);
    }

    private Mono<Void> releaseEarliestRow() {
        while (true) {
            Slot earliest = slots.element();
            if (!earliest.isEmitted) {
                earliest.emit();
                completeIfUnread(earliest.result);
            }
            Mono<Void> taken = earliest.result.releaseRow();
            if (taken != null) {
                return taken;
            }
            slots.remove().result.releaseAll();
        }
    }

    /**
     * Completes the publisher for an operator such as {@code single()}, which passes the result on only then. For a
     * bound statement, r2dbc-postgresql also emits one result and completes before any row is read.
     */
    private void completeIfUnread(HeldResult result) {
        if (driver == Driver.POSTGRESQL && request.isBound() && !result.hasReader() && !result.isDiscarded()) {
            streaming = result;
            subscriber.complete();
        }
    }

    private boolean isCancelled() {
        HeldResult result = streaming;
        return subscriber.isCancelled() || (result != null && result.isDiscarded());
    }

    /** MySQL has no RETURNING, so r2dbc-mariadb makes up a row with the key, and then cannot emit segments. */
    private boolean hasSyntheticKey() {
        return request.returnsKeys()
                && driver == Driver.MARIADB
                && request.statement().isOnly(StatementKind.WRITE)
                && MySqlDrivers.productOf(PooledConnections.unwrap(session.connection()))
                        .equalsIgnoreCase("MySQL");
    }

    /**
     * Reads the key, whose row has no pooled buffer, and asks the server for the count. The driver refuses to make up
     * the keys of several rows, and only the count tells that refusal from a failed statement.
     */
    private Mono<Void> readKey(Slot slot) {
        HeldResult result = slot.result;
        Mono<Long> count = session.send(Sql.of("SELECT ROW_COUNT()"))
                .map(reply -> Long.valueOf(String.valueOf(reply.rows().get(0).get(0))));
        return Flux.defer(() -> slot.ofDriver.map((row, columns) -> result.hold(new Key(row))))
                .doOnError(result::failRows)
                .onErrorComplete()
                .then(count)
                .flatMap(rows -> rows < 0 ? Mono.empty() : Mono.just(result.hold(new Count(rows))))
                .switchIfEmpty(Mono.defer(
                        () -> Mono.justOrEmpty(result.failureOfRows()).flatMap(Mono::error)))
                .then()
                .onErrorResume(e -> slot.gate
                        .failed(Objects.requireNonNullElse(result.failureOfRows(), e))
                        .doOnNext(result::fail)
                        .then());
    }

    /** The server rolls back when a connection is lost, so the results before that error may not be stored. */
    private void end(boolean isUsable) {
        Throwable own = ownFailure();
        if (!isUsable && own != null) {
            withhold(own);
            return;
        }
        values.forEach(subscriber::next);
        for (Slot slot : slots) {
            slot.result.releaseAll();
            slot.emit();
        }
        Slot last = slots.peekLast();
        finish(last != null && last.result.failure() != null && last.result.hasReader() ? null : failure);
    }

    private @Nullable Throwable ownFailure() {
        for (Slot slot : slots) {
            if (slot.result.failure() != null) {
                return slot.result.failure();
            }
        }
        return failure;
    }

    /**
     * Reports an error in a result, where the drivers report theirs. The request fails too unless that result has a
     * reader by then, so that a subscriber which reads no results cannot miss a refused commit.
     */
    private void withhold(Throwable ofStep) {
        // Only a stale token and an unknown outcome say more than the statement's own error.
        boolean saysMore = ofStep instanceof StaleTokenException
                || (ofStep instanceof FencingGuardException ofGuard && ofGuard.isOutcomeUnknown());
        Throwable error = saysMore ? ofStep : Objects.requireNonNullElse(ownFailure(), ofStep);
        slots.forEach(slot -> slot.result.withhold(error));
        Slot first = slots.peek();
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
