package io.reactivelock.fencing.internal.once;

import static io.reactivelock.fencing.FencingGuardException.excerpt;

import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.call.GuardTransaction;
import io.reactivelock.fencing.internal.call.Isolation;
import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.dialects.Dialects;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.fencing.internal.fence.OperationLimits;
import io.reactivelock.fencing.internal.fence.Operations;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/**
 * Makes work take effect only once, by storing its operation id in the same transaction. {@code Once},
 * {@code VertxOnce} and the idempotency filters delegate to it, and {@code Once} documents the methods. Immutable and
 * thread-safe.
 *
 * @param translatesConnectionLoss whether work that fails on a lost connection reports a transient error instead of its
 *     own
 * @param <C> the driver's type of a connection
 */
public record SqlOnce<C>(
        FencedLeases<C> leases, String consumer, boolean translatesConnectionLoss, Duration maxWait, int maxResult) {
    /** The number of ids that one transaction deletes. A small batch keeps their rows locked only briefly. */
    private static final int BATCH_SIZE = 1_000;

    /** The maximum number of retries for an attempt that loses the race for its id to another one. */
    private static final int MAX_RETRIES = 100;

    private static final String WITHOUT_ID = "work without an operation id";

    /** Creates an instance. The first one in a JVM blocks while it reads its SQL from the class path. */
    public SqlOnce(CallRunner<C> runner, String consumer, boolean translatesConnectionLoss) {
        Duration lockTimeout = runner.options().lockTimeout();
        this(Dialects.leases(runner), consumer, translatesConnectionLoss, lockTimeout, FenceLimits.MAX_RESULT);
        leases().fences().requireName("resource", consumer);
    }

    public SqlOnce<C> maxWait(Duration value) {
        OperationLimits.requireMaxWait(value, runner().options().replyTimeout());
        return new SqlOnce<>(leases, consumer, translatesConnectionLoss, value, maxResult);
    }

    public SqlOnce<C> maxResult(int value) {
        OperationLimits.requireMaxResult(value);
        return new SqlOnce<>(leases, consumer, translatesConnectionLoss, maxWait, value);
    }

    /** Runs the work in a new transaction, or completes empty if the id is already stored. */
    public <T> Mono<T> run(String operation, Function<? super C, ? extends Publisher<? extends T>> work) {
        Objects.requireNonNull(work, "work");
        return inNewTransaction(
                idOf(operation),
                Isolation.READ_COMMITTED,
                MAX_RETRIES,
                (transaction, start) -> start.isFirst() ? runWork(transaction, work) : Mono.empty());
    }

    public <T> Mono<T> run(C connection, String operation, Function<? super C, ? extends Publisher<? extends T>> work) {
        Objects.requireNonNull(work, "work");
        Operations.Operation id = idOf(operation);
        return runner().inCallerTransaction(connection, id.description(), id::begin)
                .onErrorStop() // G11
                .flatMap(start -> start.isFirst() ? GuardTransaction.firstValue(connection, work) : Mono.empty());
    }

    /**
     * Runs the work and stores its result, or emits the result that an earlier attempt has stored. Completes empty if
     * the work has emitted no result, whose id is stored all the same.
     */
    public Mono<String> remember(String operation, Function<? super C, ? extends Publisher<String>> work) {
        Objects.requireNonNull(work, "work");
        Operations.Operation id = idOf(operation);
        return inNewTransaction(
                id,
                Isolation.READ_COMMITTED,
                MAX_RETRIES,
                (transaction, start) -> start.isFirst()
                        ? this.<String>runWork(transaction, work)
                                .flatMap(result -> store(transaction.monitored(), id, result))
                        : Mono.justOrEmpty(start.result()));
    }

    public Mono<String> remember(
            C connection, String operation, Function<? super C, ? extends Publisher<String>> work) {
        Objects.requireNonNull(work, "work");
        Operations.Operation id = idOf(operation);
        return runner().inCallerTransaction(connection, id.description(), id::begin)
                .onErrorStop() // G11
                .flatMap(start -> start.isFirst()
                        ? GuardTransaction.<C, String>firstValue(connection, work)
                                .flatMap(result -> store(runner().join(connection, id.description()), id, result))
                        : Mono.justOrEmpty(start.result()));
    }

    /**
     * Like {@link #remember}, for a request handler that knows nothing of this transaction. The transaction has the
     * session's isolation level, and rejects SQL that would obviously end it. A handler that completes empty fails the
     * call.
     */
    public Mono<String> serve(String operation, BiFunction<? super C, RestartableTransaction, Mono<String>> handler) {
        Operations.Operation id = idOf(operation);
        return inNewTransaction(id, Isolation.SESSION, MAX_RETRIES, (transaction, start) -> {
            if (!start.isFirst()) {
                return Mono.justOrEmpty(start.result());
            }
            RestartableTransaction restartable = new RestartableTransaction(transaction, id, runner().dialect());
            transaction.rejectTransactionControl();
            return this.<String>runWork(transaction, connection -> handler.apply(connection, restartable))
                    .single()
                    .delayUntil(result -> restartable.requireId())
                    .delayUntil(result -> id.storeLast(transaction, OperationLimits.requireResult(result, maxResult)));
        });
    }

    /** Runs a handler in the same kind of transaction as {@link #serve}, without an id. */
    public <T> Mono<T> serveWithoutId(Function<? super C, ? extends Publisher<? extends T>> handler) {
        return leases.run(runner().dialect().unfenced(WITHOUT_ID, Isolation.SESSION), transaction -> {
            transaction.rejectTransactionControl();
            return runWork(transaction, handler);
        });
    }

    /**
     * Emits the result of a completed operation, without waiting for a running one. Completes empty if no result is
     * committed, which does not prove that the operation has not run.
     */
    public Mono<String> lookUp(String operation) {
        Operations.Operation id = idOf(operation);
        return runner().query(id.description(), id::lookUp);
    }

    /** Deletes the old ids of all consumers, and emits their number. */
    public Mono<Long> forgetAllConsumers(Duration age) {
        return forget(null, age);
    }

    /** Deletes the old ids of this consumer, and emits their number. */
    public Mono<Long> forgetOwn(Duration age) {
        return forget(consumer, age);
    }

    private Mono<Long> forget(@Nullable String owner, Duration age) {
        String ofOwner = owner == null ? "" : " of '" + excerpt(owner) + "'";
        String description = "deletion of operations" + ofOwner + " older than " + Texts.duration(age);
        Mono<Long> batch = operations().forget(description, owner, OperationLimits.ageInSeconds(age), BATCH_SIZE);
        return batch.expand(forgotten -> forgotten < BATCH_SIZE ? Mono.empty() : batch)
                .reduce(0L, Long::sum);
    }

    private CallRunner<C> runner() {
        return leases.runner();
    }

    private Operations operations() {
        return leases.fences().operations();
    }

    private Operations.Operation idOf(String operation) {
        leases.fences().requireName("operation", operation);
        String description = "operation '" + excerpt(operation) + "' of '" + excerpt(consumer) + "'";
        return operations().of(description, consumer, operation, maxWait);
    }

    private <T> Mono<T> runWork(
            GuardTransaction<C> transaction, Function<? super C, ? extends Publisher<? extends T>> work) {
        if (translatesConnectionLoss) {
            transaction.translateConnectionLoss();
        }
        return transaction.runWork(work);
    }

    private Mono<String> store(MonitoredSession<?> monitored, Operations.Operation id, String result) {
        OperationLimits.requireResult(result, maxResult);
        return id.store(monitored, result).thenReturn(result);
    }

    /**
     * Tries to store the id in a new transaction, and calls {@code work} even if the id was already stored. Retries
     * only before the work, which runs at most once.
     */
    private <T> Mono<T> inNewTransaction(
            Operations.Operation id,
            Isolation level,
            int retries,
            BiFunction<GuardTransaction<C>, Operations.Start, Mono<T>> work) {
        return Mono.defer(() -> {
            AtomicReference<Operations.@Nullable Start> start = new AtomicReference<>();
            GuardTransaction.Plan plan = new GuardTransaction.Plan(
                    id.description(),
                    transaction ->
                            id.open(transaction, level).doOnNext(start::set).thenReturn(true),
                    runner().dialect().unfenced(id.description(), level).commit());
            return leases.run(plan, transaction -> work.apply(transaction, Objects.requireNonNull(start.get())))
                    .onErrorResume(
                            e -> start.get() == null
                                    && retries > 0
                                    && operations().isOvertaken(e),
                            e -> inNewTransaction(id, level, retries - 1, work));
        });
    }
}
