package io.reactivelock.postgresql;

import io.r2dbc.spi.Connection;
import io.reactivelock.Holder;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.sql.internal.BackendCall;
import io.reactivelock.sql.internal.drivers.PostgresDrivers;
import io.reactivelock.sql.internal.drivers.R2dbcDrivers;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Receives the notifications on a client's channel, and detects when they do not arrive. */
final class PostgresSignals {
    private static final Logger LOG = Loggers.getLogger(PostgresSignals.class);

    private final PostgresConnections connections;
    private final String channel;
    private final boolean isDirect;
    private final Duration patience;
    private final Duration keepAlive;
    private final AtomicBoolean told = new AtomicBoolean();
    private volatile boolean deaf;

    /**
     * @param isDirect whether the application has promised that the dedicated connection keeps its session
     * @param patience the longest delay after which a notification of a hand-off is still useful
     * @param keepAlive the time between checks of the listening connection
     */
    PostgresSignals(
            PostgresConnections connections, String channel, boolean isDirect, Duration patience, Duration keepAlive) {
        this.connections = connections;
        this.channel = channel;
        this.isDirect = isDirect;
        this.patience = patience;
        this.keepAlive = keepAlive;
    }

    /** Returns whether notifications are known not to arrive, as behind a pooler. */
    boolean isDeaf() {
        return deaf;
    }

    /**
     * Emits the signals on the parallel scheduler, so that a subscriber cannot delay the renewals on the same
     * connection. Cancelling does not stop listening, because there may be other subscribers.
     */
    Flux<WaitSignal> signals() {
        return connections
                .dedicated()
                .flatMapMany(connection -> ownsSession(connection)
                        .mapNotNull(owns -> owns
                                ? PostgresDrivers.notifications(connection, channel)
                                        .orElse(null)
                                : null)
                        .flatMapMany(notifications -> listen(connection, notifications))
                        .switchIfEmpty(Flux.defer(this::poll)))
                .onErrorMap(e -> PostgresErrors.ofStatement(BackendCall.NO_LOCK, e))
                .publishOn(Schedulers.parallel());
    }

    /**
     * A pooler in transaction mode would pass a listening session on to other clients. Each pooler greets its client with
     * a process id of its own, and no question tells its modes apart. (F8)
     */
    private Mono<Boolean> ownsSession(Connection connection) {
        return isDirect
                ? Mono.just(true)
                : connections
                        .onDedicated(connection, LockCalls.processId())
                        .map(ids -> ids.contains(R2dbcDrivers.handshakeSessionId(connection)));
    }

    private Flux<WaitSignal> poll() {
        hearsNothing();
        return Flux.<WaitSignal>just(new WaitSignal.Recheck()).concatWith(Flux.never());
    }

    private Flux<WaitSignal> listen(Connection connection, Flux<String> notifications) {
        AtomicBoolean heard = new AtomicBoolean();
        Flux<WaitSignal> signals = notifications
                .concatMap(message -> read(message, heard))
                .concatWith(Mono.error(() -> new IllegalStateException("the connection was closed")));
        return connections
                .onDedicated(connection, LockCalls.listen(channel))
                .thenMany(Flux.merge(
                        signals,
                        Mono.just(new WaitSignal.Recheck()),
                        probe(heard).then(Mono.empty()),
                        keepAlive(connection)))
                .skipUntil(WaitSignal.Recheck.class::isInstance); // The recheck covers all earlier signals.
    }

    /** A client with only waiters sends no renewals, so nothing else would show that it listens to a demoted server. */
    private Flux<WaitSignal> keepAlive(Connection connection) {
        return Mono.delay(keepAlive)
                .then(connections.onDedicated(connection, LockCalls.requireWritable()))
                .repeat()
                .thenMany(Flux.empty());
    }

    /** Sends a test notification from another session. Behind a pooler, a session still receives its own. */
    private Mono<Void> probe(AtomicBoolean heard) {
        return connections
                .onPool(LockCalls.probe(channel))
                .then(Mono.delay(patience))
                .doOnNext(late -> {
                    if (!heard.get()) {
                        hearsNothing();
                    }
                })
                .onErrorComplete()
                .then();
    }

    private void hearsNothing() {
        deaf = true;
        if (told.compareAndSet(false, true)) {
            LOG.warn("Notifications from PostgreSQL do not arrive, so waiters poll. If you use a pooler,"
                    + " bypass it with PostgresLockBackend.create(pool, direct), or give JdbcLockBackend a DataSource"
                    + " that connects to the server itself");
        }
    }

    /** Parses a notification from {@code reactive_lock.sql} or from {@link #probe}. */
    private Mono<WaitSignal> read(String message, AtomicBoolean heard) {
        if (message.isEmpty()) {
            heard.set(true);
            deaf = false;
            return Mono.empty();
        }
        try {
            return Mono.just(read(message.split(" ", -1)));
        } catch (RuntimeException e) {
            LOG.warn("Ignoring an unknown notification on channel {}: {}", channel, message, e);
            return Mono.empty();
        }
    }

    private static WaitSignal read(String[] words) {
        Holder holder = LockCalls.holder(UUID.fromString(words[0]));
        if (words.length == 1) {
            return new WaitSignal.Contended(holder);
        }
        // A grant without a server time only tells the waiter to queue again.
        return words[5].equals("0") ? new WaitSignal.Turn(holder) : new WaitSignal.HandOff(holder);
    }
}
