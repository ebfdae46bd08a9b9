package io.reactivelock.sql.internal;

import io.r2dbc.spi.Connection;
import io.reactivelock.Holder;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/**
 * Sends the lock attempts of queued waiters for the PostgreSQL and MySQL backends, and falls back to the dedicated
 * connection when a busy pool would make a waiter miss its hand-off. Each backend has one instance. Thread-safe. (F3)
 *
 * <p>In a hand-off, the database reserves a released lock for the next waiter, which must claim it with another attempt
 * within the claim time. The wait for a pooled connection can be longer than that. An attempt that has waited for an
 * eighth of the claim time with a known hand-off therefore also queues for the dedicated connection. Without a hand-off
 * signal, it uses only the pool. Only the connection that is available first sends the attempt, because a late
 * duplicate could acquire the lock again after its release.
 */
public final class HandOffClaimer {
    /** Divides the claim time to get the delay before the fallback to the dedicated connection. */
    private static final int CLAIM_TIME_DIVISOR = 8;

    /**
     * Bounds {@link #unclaimed}, because a waiter that has left never claims its hand-off. The oldest one is dropped.
     */
    private static final int MAX_UNCLAIMED = 4_096;

    private final BackendConnections connections;
    private final Mono<Void> fallbackDelay;

    // Guarded by this
    private final Map<Holder, Attempt> pending = new HashMap<>();
    private final Set<Holder> unclaimed = new LinkedHashSet<>();

    public HandOffClaimer(BackendConnections connections, Duration claimTime) {
        this.connections = connections;
        this.fallbackDelay = new ReplyTimeouts(claimTime.dividedBy(CLAIM_TIME_DIVISOR))
                .limitOnly(Mono.<Void>never())
                .onErrorComplete();
    }

    /** Records a hand-off, and ignores other signals. Call it for each notification before the lock client sees it. */
    public void onSignal(WaitSignal signal) {
        if (signal instanceof WaitSignal.HandOff handOff) {
            recordHandOff(handOff.holder()).tryEmitEmpty();
        }
    }

    /**
     * Remembers the hand-off for the holder's next attempt, and returns the sink that notifies its pending attempt, or
     * an unused sink if it has none. Remembering is needed even with a pending attempt, which may be answered before
     * the hand-off.
     */
    private synchronized Sinks.Empty<Void> recordHandOff(Holder holder) {
        if (unclaimed.add(holder) && unclaimed.size() > MAX_UNCLAIMED) {
            unclaimed.remove(unclaimed.iterator().next());
        }
        Attempt attempt = pending.get(holder);
        return attempt == null ? Sinks.empty() : attempt.handedOff;
    }

    /** Sends an attempt that acquires the lock, claims its hand-off, or else joins or stays in the database's queue. */
    public Mono<List<AttemptResult>> enqueue(Holder holder, BackendCall<AttemptResult> call) {
        return Mono.using(
                () -> begin(holder),
                attempt -> {
                    Mono<List<AttemptResult>> fallback = attempt.handedOff
                            .asMono()
                            .then(fallbackDelay)
                            .then(Mono.defer(() -> attempt.sendOn(Route.DEDICATED, call)));
                    return Mono.firstWithSignal(fallback, attempt.sendOn(Route.POOL, call))
                            .doOnNext(rows -> forgetIfGranted(holder, rows));
                },
                attempt -> end(holder, attempt));
    }

    private synchronized Attempt begin(Holder holder) {
        Attempt attempt = new Attempt();
        pending.put(holder, attempt);
        if (unclaimed.remove(holder)) {
            attempt.handedOff.tryEmitEmpty(); // it has no subscriber yet
        }
        return attempt;
    }

    private synchronized void forgetIfGranted(Holder holder, List<AttemptResult> rows) {
        if (!rows.isEmpty() && rows.get(0) instanceof AttemptResult.Granted) {
            unclaimed.remove(holder);
        }
    }

    private synchronized void end(Holder holder, Attempt attempt) {
        attempt.tryChoose(Route.NONE);
        pending.remove(holder, attempt);
    }

    /** The connection that sends an attempt. */
    private enum Route {
        UNDECIDED,
        POOL,
        DEDICATED,

        /** The attempt has ended unsent. */
        NONE
    }

    /**
     * One subscription to {@link #enqueue}. The chosen route signals its outcome, and the other route never signals.
     */
    private final class Attempt {
        final Sinks.Empty<Void> handedOff = Sinks.empty();
        private final AtomicReference<Route> route = new AtomicReference<>(Route.UNDECIDED);

        /** Chooses the route unless another one was chosen first, and returns whether it is the chosen one. */
        boolean tryChoose(Route candidate) {
            return route.compareAndSet(Route.UNDECIDED, candidate) || route.get() == candidate;
        }

        /**
         * Waits for the route's connection, and sends the call unless the other route was faster. A failure to borrow
         * from the pool fails the attempt, unless the dedicated connection has already taken it. A failure to open the
         * dedicated connection leaves it to the pool.
         *
         * <p>A reply on the dedicated connection moves to another thread, because it starts the application's work,
         * which must not delay renewals. (B8)
         */
        Mono<List<AttemptResult>> sendOn(Route candidate, BackendCall<AttemptResult> call) {
            RoutedCall routed = new RoutedCall(this, candidate, call);
            Mono<List<AttemptResult>> reply = candidate == Route.POOL
                    ? connections.onPool(routed).onErrorComplete(e -> !tryChoose(candidate))
                    : connections
                            .onDedicated(routed)
                            .onErrorComplete(e -> route.get() != candidate)
                            .publishOn(Schedulers.parallel());
            return reply.switchIfEmpty(Mono.never());
        }
    }

    /** A call that is sent only if its route is chosen, and completes empty otherwise. */
    private record RoutedCall(Attempt attempt, Route route, BackendCall<AttemptResult> call)
            implements BackendCall<AttemptResult> {
        @Override
        public String lockName() {
            return call.lockName();
        }

        @Override
        public Mono<List<AttemptResult>> on(Connection connection) {
            return Mono.defer(() -> attempt.tryChoose(route) ? call.on(connection) : Mono.empty());
        }

        @Override
        public Mono<List<AttemptResult>> on(BorrowedConnection borrowed) {
            return attempt.tryChoose(route) ? call.on(borrowed) : Mono.empty();
        }
    }
}
