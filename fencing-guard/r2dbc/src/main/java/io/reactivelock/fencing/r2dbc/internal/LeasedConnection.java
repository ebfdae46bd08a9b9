package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Statement;
import io.r2dbc.spi.TransactionDefinition;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.internal.ApplicationTransaction;
import io.reactivelock.fencing.internal.FencedLeases;
import io.reactivelock.fencing.internal.Gate;
import io.reactivelock.fencing.internal.UserStatement;
import io.reactivelock.sql.internal.PooledConnections;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.time.Duration;
import java.util.Collection;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.context.Context;

/**
 * A connection that an application has borrowed under fenced leases. Each commit checks them, and a write in
 * auto-commit gets a checked transaction. Each end of a transaction revokes its gate; the next gate opens with the
 * reply, and none opens after the close. A begin, an end and a write in auto-commit take turns, and ignore a cancel.
 */
final class LeasedConnection {
    private static final Logger LOG = Loggers.getLogger(LeasedConnection.class);

    /** How long a connection must be unused to count as abandoned. */
    private static final Duration UNUSED = Duration.ofSeconds(5);

    private final Connection real;
    private final FencedLeases.Chain<Connection> chain;
    private final @Nullable Object scope;
    private final AtomicReference<Mono<Void>> lastTurn = new AtomicReference<>(Mono.empty());
    private final AtomicInteger autoCommitWrites = new AtomicInteger();
    private final Mono<Void> closing = Mono.defer(this::closeOnce).cache();
    private final Disposable.Swap watch = Disposables.swap();
    private final AtomicBoolean wasUsed = new AtomicBoolean(true);
    private volatile ApplicationTransaction<Connection> current;
    private volatile Mono<Void> begun = Mono.empty();
    private volatile boolean isClosed;
    private volatile boolean isBroken;

    LeasedConnection(Connection real, FencedLeases.Chain<Connection> chain, @Nullable Object scope) {
        this.real = real;
        this.chain = chain;
        this.scope = scope;
        this.current = chain.on(real, scope);
        if (scope != null) {
            watch.update(Flux.interval(UNUSED)
                    .onBackpressureDrop()
                    .concatMap(tick -> isAbandoned())
                    .filter(Boolean::booleanValue)
                    .next()
                    .subscribe(abandoned -> reclaim()));
        }
    }

    /**
     * Spring never closes a connection after a cancel inside REQUIRES_NEW, or a statement in the Context of an ended
     * transaction, and a lost lease causes both. An open transaction is left to the server's idle limit.
     */
    private Mono<Boolean> isAbandoned() {
        boolean isBusy = !gate().isIdle();
        if (wasUsed.getAndSet(isBusy) || isBusy || !chain.hasEnded()) {
            return Mono.just(false);
        }
        return isAutoCommit()
                ? Mono.just(true)
                : current.session()
                        .isConnected()
                        .map(isConnected -> !isConnected)
                        .onErrorReturn(true);
    }

    private void reclaim() {
        LOG.warn("Closing a connection that was borrowed under a lock, and is unused after the end of its lease");
        closing.subscribe();
    }

    Connection real() {
        return real;
    }

    Gate gate() {
        return current.gate();
    }

    UserStatement statement(@Nullable Object sql) {
        return chain.guard().statement(String.valueOf(sql));
    }

    boolean isAutoCommit() {
        return autoCommitWrites.get() > 0 || PooledConnections.bare(real).isAutoCommit();
    }

    /** Sends a request of a statement, a batch or the connection. */
    Flux<Object> send(Object owner, Publisher<?> request, UserStatement statement, boolean isSeries) {
        return Flux.defer(() -> {
            ApplicationTransaction<Connection> transaction = current;
            wasUsed.set(true);
            Flux<Object> gated = R2dbcHandle.gated(owner, request, transaction, isSeries);
            return begun.thenMany(Flux.defer(() -> {
                Throwable failure = transaction.gate().failure();
                if (failure != null || transaction.gate().isRevoked()) {
                    return failure == null ? gated : Flux.error(failure);
                }
                if (!isAutoCommit()) {
                    return admitted(transaction, transaction.before(statement)).thenMany(gated);
                }
                return switch (statement.kind()) {
                    case READ, CONTROL -> gated;
                    case OUTSIDE -> admitted(transaction, transaction.compare()).thenMany(gated);
                    default ->
                        owner instanceof Statement || owner instanceof Batch
                                ? AutoCommitWrite.results(this, owner, request, statement, isSeries)
                                : AutoCommitWrite.values(this, owner, request, statement);
                };
            }));
        });
    }

    Mono<Void> ownCheck(Collection<FencingToken> tokens, Function<Connection, Mono<Void>> check) {
        Mono<Void> onReal = check.apply(real);
        return Mono.defer(() -> {
            ApplicationTransaction<Connection> transaction = current;
            return begun.then(Mono.defer(() -> {
                Throwable failure = transaction.gate().failure();
                return failure == null
                        ? admitted(transaction, transaction.ownCheck(tokens, onReal))
                        : Mono.error(failure);
            }));
        });
    }

    /** Runs the guard's own statements to their end, as one request at the gate. */
    private static Mono<Void> admitted(ApplicationTransaction<Connection> transaction, Mono<Void> statements) {
        return Mono.defer(() -> {
            Gate.Request request = transaction.gate().admit(null);
            return statements.doOnTerminate(request::end).cache();
        });
    }

    Mono<Void> begin(@Nullable TransactionDefinition definition) {
        Mono<Void> ofDriver = Mono.defer(
                () -> Mono.from(definition == null ? real.beginTransaction() : real.beginTransaction(definition)));
        boolean isReadOnly =
                definition != null && Boolean.TRUE.equals(definition.getAttribute(TransactionDefinition.READ_ONLY));
        return Mono.defer(() -> {
            ApplicationTransaction<Connection> transaction = current;
            Mono<Void> begin = admittedInTurn(
                    transaction,
                    () -> isReadOnly || transaction.hasBegun()
                            ? ofDriver
                            : transaction.begin(ofDriver, isPlain(definition)));
            begun = begin.onErrorComplete();
            return begin;
        });
    }

    /** A driver's own type of definition can have further attributes. */
    private static boolean isPlain(@Nullable TransactionDefinition definition) {
        return definition == null
                || (definition.getClass().getName().startsWith("org.springframework.")
                        && definition.getAttribute(TransactionDefinition.ISOLATION_LEVEL) == null
                        && Objects.requireNonNullElse(
                                        definition.getAttribute(TransactionDefinition.LOCK_WAIT_TIMEOUT), Duration.ZERO)
                                .isZero());
    }

    Mono<Void> commit() {
        return end(transaction -> transaction.commit(commitOfDriver(), rollbackOfDriver()));
    }

    Mono<Void> rollBack() {
        return end(transaction -> transaction.rollBack(rollbackOfDriver()));
    }

    /** Turning auto-commit on commits the open transaction. */
    Mono<Void> setAutoCommit(boolean value) {
        return Mono.defer(() -> value && !isAutoCommit() ? commit() : Mono.empty())
                .then(Mono.defer(() -> admittedInTurn(current, () -> Mono.from(real.setAutoCommit(value)))));
    }

    private Mono<Void> end(Function<ApplicationTransaction<Connection>, Mono<Void>> step) {
        return Mono.defer(() -> {
            ApplicationTransaction<Connection> ending = current;
            if (isClosed) {
                return Mono.error(ending.gate().late());
            }
            ending.quiet().subscribe();
            return inTurn(
                    () -> ending != current ? Mono.empty() : step.apply(ending).doOnTerminate(() -> openNext(ending)));
        });
    }

    private synchronized void openNext(ApplicationTransaction<Connection> ended) {
        if (ended.isUnusable()) {
            isBroken = true;
        } else if (!isClosed) {
            current = chain.on(real, scope);
        }
    }

    /**
     * Runs the body of a write in auto-commit in a checked transaction of its own.
     *
     * @param body completes when it has subscribed to its last request
     */
    Mono<Void> inOwnTransaction(
            UserStatement statement, Function<ApplicationTransaction<Connection>, Mono<Void>> body) {
        return admittedInTurn(current, () -> {
            ApplicationTransaction<Connection> own = chain.on(real, scope);
            autoCommitWrites.incrementAndGet();
            return own.begin(Mono.defer(() -> Mono.from(real.beginTransaction())), true)
                    .then(Mono.defer(() -> own.before(statement).then(body.apply(own))))
                    .doOnError(own.gate()::doom)
                    .onErrorComplete()
                    .then(own.commit(commitOfDriver(), rollbackOfDriver()))
                    .doOnTerminate(() -> {
                        isBroken |= own.isUnusable();
                        autoCommitWrites.decrementAndGet();
                    });
        });
    }

    Mono<Void> close() {
        return closing;
    }

    /** Rolls back an open transaction, which a pool would pass on after a cancelled begin. */
    private Mono<Void> closeOnce() {
        ApplicationTransaction<Connection> last;
        synchronized (this) {
            isClosed = true;
            last = current;
        }
        watch.dispose();
        ReplyTimeouts timeouts = chain.timeouts();
        last.quiet().subscribe();
        Mono<Void> cleaned = inTurn(() ->
                isBroken || (isAutoCommit() && !last.hasBegun()) ? last.quiet() : last.rollBack(rollbackOfDriver()));
        return timeouts.limit(cleaned)
                .then(Mono.fromSupplier(() -> isBroken))
                .onErrorReturn(true)
                .flatMap(isUnusable -> Mono.create(sink -> PooledConnections.giveBack(
                        real, isUnusable, timeouts, Context.of(sink.contextView()), sink::success)));
    }

    /** Starts the step after the earlier ones, and runs it to its end. */
    private Mono<Void> inTurn(Supplier<Mono<Void>> step) {
        return takingTurn(earlier -> earlier.then(Mono.defer(step)));
    }

    /** Takes the turn before the admission. An end waits for all admitted steps, so none may queue behind it. */
    private Mono<Void> admittedInTurn(ApplicationTransaction<Connection> transaction, Supplier<Mono<Void>> step) {
        return takingTurn(earlier -> admitted(transaction, earlier.then(Mono.defer(step))));
    }

    private Mono<Void> takingTurn(UnaryOperator<Mono<Void>> afterEarlier) {
        return Mono.defer(() -> {
                    wasUsed.set(true);
                    Sinks.Empty<Void> turn = Sinks.empty();
                    Mono<Void> earlier = lastTurn.getAndSet(turn.asMono());
                    // a refused step ends before the earlier ones
                    return afterEarlier
                            .apply(earlier)
                            .doOnTerminate(() -> earlier.subscribe(null, null, turn::tryEmitEmpty));
                })
                .cache();
    }

    private Mono<Void> commitOfDriver() {
        return Mono.defer(() -> Mono.from(real.commitTransaction()));
    }

    private Mono<Void> rollbackOfDriver() {
        return Mono.defer(() -> Mono.from(real.rollbackTransaction()));
    }
}
