package io.reactivelock.mysql;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.mysql.DoorbellCalls.Signal;
import io.reactivelock.mysql.SignalDemand.Level;
import io.reactivelock.spi.LossSignals;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.sql.internal.BackendCall;
import io.reactivelock.sql.internal.BackendTimes;
import io.reactivelock.sql.internal.MySqlFailure;
import io.reactivelock.sql.internal.SqlValues;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Receives a client's signals. MySQL has no notifications, so a signal is a row, and a listener sleeps in a procedure
 * until it finds one. The sender commits the row, and then rings: it interrupts the sleep with {@code KILL QUERY}.
 *
 * <p>A ring reaches only the listener. (H18) The sender asks its own server which session holds the user-level lock
 * with the client's random address. That session runs nothing else, and ends when the listener ends. Each session has
 * a new address, so a session that the server still keeps cannot block its successor. Waiters report the new address
 * with their recheck, and holders with their next renewal.
 *
 * <p>The listener also looks four times a second, for senders that cannot ring: other users, and other nodes of a
 * cluster. Waiters poll while signals arrive only that way. (F8)
 *
 * <p>A sleeping statement counts as a running thread of the server, so the listener sleeps only for a waiter. For a
 * lease, it only looks. Without either, it sends nothing. (G12)
 */
final class Doorbell implements LossSignals {
    private static final Logger LOG = Loggers.getLogger(Doorbell.class);

    /** One signal without a ring proves nothing, because a look can come between the commit and the ring. */
    private static final int UNRUNG_UNTIL_DEAF = 3;

    final SignalDemand demand = new SignalDemand();

    private final ConnectionFactory direct;
    private final BackendTimes times;
    private final boolean polls;
    private final AtomicBoolean told = new AtomicBoolean();
    private volatile byte[] client = newAddress();
    private volatile boolean sharedSessions;
    private volatile boolean deaf;

    // guarded by this
    private @Nullable Listener listener;
    private boolean closed;

    /**
     * @param polls whether the listener only looks, and takes no rings
     */
    Doorbell(ConnectionFactory direct, BackendTimes times, boolean polls) {
        this.polls = polls;
        this.direct = direct;
        this.times = times;
    }

    /** Returns the address for this client's signals, which changes after a reconnect. */
    byte[] client() {
        return client;
    }

    /** Returns the check interval of a waiter, shortened if rings do not arrive. */
    Duration heardIn(Duration checkInterval) {
        return deaf ? times.polling(checkInterval) : checkInterval;
    }

    Flux<WaitSignal> signals() {
        return listen(current -> Flux.merge(
                        current.signals().mapNotNull(Signal::forQueue),
                        current.open().thenReturn(new WaitSignal.Recheck()))
                .skipUntil(WaitSignal.Recheck.class::isInstance)); // The recheck covers all earlier signals.
    }

    @Override
    public Flux<Holder> losses() {
        return listen(current -> Flux.merge(
                current.signals().mapNotNull(Signal::lost), current.open().then(Mono.empty())));
    }

    /** Emits on the parallel scheduler. Cancelling does not stop the listener, which may have other subscribers. */
    private <T> Flux<T> listen(Function<Listener, Flux<T>> view) {
        return Flux.defer(() -> view.apply(current()))
                .publishOn(Schedulers.parallel())
                .onErrorStop();
    }

    private synchronized Listener current() {
        if (closed) {
            throw closedBackend();
        }
        if (listener == null) {
            listener = new Listener(client);
        }
        return listener;
    }

    Mono<Void> close() {
        return Mono.defer(() -> {
            Listener last;
            synchronized (this) {
                closed = true;
                last = listener;
                listener = null;
            }
            return last == null ? Mono.empty() : last.close();
        });
    }

    private synchronized void replace(Listener failed) {
        if (listener == failed) {
            listener = null;
            if (failed.connected) {
                client = newAddress();
            }
        }
    }

    private void hearsNoRing() {
        deaf = true;
        if (told.compareAndSet(false, true)) {
            LOG.warn("Releases in MySQL cannot wake this client, so waiters poll. Connect all clients as one user to"
                    + " one server. If a proxy shares sessions, bypass it with MySqlLockBackend.create(pool, direct)");
        }
    }

    private static byte[] newAddress() {
        UUID random = UUID.randomUUID();
        return SqlValues.bytes(new Holder(random.getMostSignificantBits(), random.getLeastSignificantBits()));
    }

    private static LockBackendException closedBackend() {
        return new LockBackendException(
                BackendCall.NO_LOCK, LockBackendException.Kind.PERMANENT, "the backend is closed", null);
    }

    /** One session, from the first subscriber to its failure. Its calls follow each other. */
    private final class Listener {
        private final byte[] address;
        private final MySqlConnections own;
        private final Sinks.Many<Signal> signals = Sinks.many().multicast().directBestEffort();
        private final Sinks.Empty<Void> opened = Sinks.empty();
        private final AtomicBoolean started = new AtomicBoolean();
        private volatile boolean connected;
        private final Sinks.One<Boolean> closing = Sinks.one();
        private @Nullable Connection marked;
        private boolean bell;
        private boolean hasNews;
        private List<Signal> seen = List.of();
        private int unrung;

        Listener(byte[] address) {
            this.address = address;
            this.own = new MySqlConnections(direct, direct, times.replyTimeout().plus(DoorbellCalls.SLEEP));
        }

        Flux<Signal> signals() {
            return signals.asFlux().onBackpressureBuffer();
        }

        /** Starts the listener unless it runs, and completes when the server has answered its first call. */
        Mono<Void> open() {
            return opened.asMono().doOnSubscribe(subscription -> {
                if (started.compareAndSet(false, true)) {
                    look(false)
                            .concatWith(Mono.defer(this::next).repeat())
                            .takeUntilOther(closing.asMono())
                            .subscribe(null, this::end, () -> end(closedBackend()));
                }
            });
        }

        /** A short lease ends during the pause, and so costs no statement. */
        private Mono<Void> next() {
            Level level = demand.level();
            if (level == Level.WAITER && !polls) {
                return look(true);
            }
            if (hasNews || level == Level.NONE) {
                return hasNews ? look(false) : demand.above(level);
            }
            Duration pause = level == Level.WAITER ? times.polling(DoorbellCalls.PAUSE) : DoorbellCalls.PAUSE;
            return Mono.firstWithSignal(Mono.delay(pause).then(), demand.above(level))
                    .then(Mono.defer(() -> demand.level() == level ? look(false) : Mono.empty()));
        }

        /** The server may have closed the session while it was idle. Its successor takes over the address. */
        private Mono<Void> look(boolean sleep) {
            return own.dedicated()
                    .delayUntil(session -> session == marked ? Mono.empty() : mark(session))
                    .flatMap(session -> own.onDedicated(session, DoorbellCalls.listen(address, bell, seen, sleep)))
                    .doOnNext(this::deliver)
                    .then();
        }

        private Mono<?> mark(Connection session) {
            connected = true;
            marked = session;
            if (sharedSessions || polls) {
                return Mono.empty();
            }
            PooledConnections.neverReuse(session); // a late ring would interrupt the next borrower's statement
            return own.onDedicated(session, DoorbellCalls.mark(address)).doOnNext(rows -> {
                if (bell && !rows.contains(true)) {
                    throw new LockBackendException(
                            BackendCall.NO_LOCK,
                            LockBackendException.Kind.TRANSIENT,
                            "the server still keeps the last session of the listener",
                            null);
                }
                bell = rows.contains(true);
            });
        }

        /** An empty reply can come from a ring, so only further signals prove that the earlier ones are deleted. */
        private void deliver(List<Signal> rows) {
            hasNews = !rows.isEmpty();
            if (!rows.isEmpty()) {
                seen = rows;
                unrung = rows.get(0).unrung() ? Math.min(unrung + 1, UNRUNG_UNTIL_DEAF) : 0;
            }
            if (!polls && (!bell || unrung == UNRUNG_UNTIL_DEAF)) {
                hearsNoRing();
            } else {
                deaf = false;
            }
            opened.tryEmitEmpty();
            rows.forEach(signals::tryEmitNext);
        }

        private void end(Throwable error) {
            Throwable cause = error.getCause();
            if (cause != null && MySqlFailure.number(cause) == MySqlErrors.SHARED_SESSION) {
                sharedSessions = true;
            }
            replace(this);
            own.close().subscribe();
            signals.tryEmitError(error); // cancels each subscriber's wait for the opening too
        }

        /** The server ends a sleeping session within a second. */
        Mono<Void> close() {
            closing.tryEmitValue(true);
            return own.close();
        }
    }
}
