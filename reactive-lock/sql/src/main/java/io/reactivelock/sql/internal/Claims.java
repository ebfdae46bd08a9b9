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
import java.util.function.Supplier;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/**
 * Sends the attempts of waiters, so that a busy pool starves no hand-off. Thread-safe. (F3)
 *
 * <p>An attempt must confirm a hand-off within the claim time, and the wait for a pooled connection can be longer. An
 * attempt whose holder has got a hand-off therefore also asks for the dedicated connection, after an eighth of that
 * time. Only the connection that is free first sends it, because a late copy could take the lock after its release.
 */
public final class Claims {
    private static final int PARTS_OF_CLAIM = 8;

    /** The signal for a waiter that has left is never used, and makes room for a newer one. */
    private static final int MOST_UNCLAIMED = 4_096;

    private final BackendConnections connections;
    private final Mono<Void> patience;

    // Guarded by this
    private final Map<Holder, Attempt> pending = new HashMap<>();
    private final Set<Holder> unclaimed = new LinkedHashSet<>();

    public Claims(BackendConnections connections, Duration claimTime) {
        this.connections = connections;
        this.patience = new ReplyTimeouts(claimTime.dividedBy(PARTS_OF_CLAIM))
                .limitOnly(Mono.<Void>never())
                .onErrorComplete();
    }

    /** Notes a signal before the client sees it. A hand-off without a time only tells a waiter to queue again. */
    public void heard(WaitSignal signal) {
        if (signal instanceof WaitSignal.HandOff handOff
                && !handOff.serverTime().isZero()) {
            handedOff(handOff.holder()).tryEmitEmpty();
        }
    }

    /** Also keeps the holder in mind, because its pending attempt may have been answered before the hand-off. */
    private synchronized Sinks.Empty<Void> handedOff(Holder holder) {
        if (unclaimed.add(holder) && unclaimed.size() > MOST_UNCLAIMED) {
            unclaimed.remove(unclaimed.iterator().next());
        }
        Attempt attempt = pending.get(holder);
        return attempt == null ? Sinks.empty() : attempt.handedOff;
    }

    /**
     * Sends an attempt that joins the queue.
     *
     * @param dedicated creates the same attempt for the dedicated connection, whose settings may differ from the pool's
     */
    public Mono<List<AttemptResult>> enqueue(
            Holder holder, BackendCall<AttemptResult> pooled, Supplier<BackendCall<AttemptResult>> dedicated) {
        return Mono.using(
                () -> begin(holder),
                attempt -> {
                    Mono<List<AttemptResult>> hurried = attempt.handedOff
                            .asMono()
                            .then(patience)
                            .then(Mono.defer(() -> attempt.by(Route.DEDICATED, dedicated.get())));
                    return Mono.firstWithSignal(hurried, attempt.by(Route.POOL, pooled))
                            .doOnNext(rows -> answered(holder, rows));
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

    private synchronized void answered(Holder holder, List<AttemptResult> rows) {
        if (!rows.isEmpty() && rows.get(0) instanceof AttemptResult.Granted) {
            unclaimed.remove(holder);
        }
    }

    private synchronized void end(Holder holder, Attempt attempt) {
        attempt.take(Route.NONE);
        pending.remove(holder, attempt);
    }

    private enum Route {
        UNDECIDED,
        POOL,
        DEDICATED,

        /** The attempt has ended unsent. */
        NONE
    }

    /** One subscription. The route that takes it decides its outcome, and the other one stays silent. */
    private final class Attempt {
        final Sinks.Empty<Void> handedOff = Sinks.empty();
        private final AtomicReference<Route> route = new AtomicReference<>(Route.UNDECIDED);

        boolean take(Route wanted) {
            return route.compareAndSet(Route.UNDECIDED, wanted) || route.get() == wanted;
        }

        /**
         * A pool without a connection fails the attempt. A missing dedicated connection leaves it to the pool. The reply
         * leaves the thread of that connection, because it starts the holder's work, which must delay no renewal. (B8)
         */
        Mono<List<AttemptResult>> by(Route own, BackendCall<AttemptResult> call) {
            OnRoute ifTaken = new OnRoute(this, own, call);
            Mono<List<AttemptResult>> reply = own == Route.POOL
                    ? connections.onPool(ifTaken).onErrorComplete(e -> !take(own))
                    : connections
                            .onDedicated(ifTaken)
                            .onErrorComplete(e -> route.get() != own)
                            .publishOn(Schedulers.parallel());
            return reply.switchIfEmpty(Mono.never());
        }
    }

    /** A call that is sent only if its route takes the attempt, and is empty otherwise. */
    private record OnRoute(Attempt attempt, Route route, BackendCall<AttemptResult> call)
            implements BackendCall<AttemptResult> {
        @Override
        public String what() {
            return call.what();
        }

        @Override
        public Mono<List<AttemptResult>> on(Connection connection) {
            return Mono.defer(() -> attempt.take(route) ? call.on(connection) : Mono.empty());
        }

        @Override
        public Mono<List<AttemptResult>> on(BorrowedConnection borrowed) {
            return attempt.take(route) ? call.on(borrowed) : Mono.empty();
        }
    }
}
