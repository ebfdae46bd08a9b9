package io.reactivelock.zookeeper;

import io.reactivelock.Holder;
import io.reactivelock.shared.internal.SignalSubscribers;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.zookeeper.ZooKeeperLockBackend.Connector;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.data.ACL;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The session that owns the nodes of leases, with its places and its timers. The first waiter opens a second session
 * for the nodes of waiters. Its timeout is short, so that a dead waiter soon leaves the queue. (H16)
 */
final class LockSession {
    /** The longest delay before an expired place is removed. */
    private static final Duration TICK = Duration.ofMillis(100);

    /** Longer than most JVM pauses, because a waiter that is paused for this time loses its place. */
    private static final Duration WAITERS_TIMEOUT = Duration.ofSeconds(5);

    private static final Logger LOG = Loggers.getLogger(LockSession.class);

    final Session session;
    final Places places;
    private final CurrentSession<Session> waiters;
    private final OutlivingLeases outliving;
    private final Disposable timers;

    LockSession(
            Connector connector,
            Duration timeout,
            List<ACL> acl,
            SignalSubscribers<WaitSignal> signals,
            SignalSubscribers<Holder> losses)
            throws IOException {
        EarliestExpiry expiry = new EarliestExpiry(this::negotiatedTimeout); // counts from before the session exists
        session = new Session(connector, timeout, acl);
        waiters = new CurrentSession<>(() -> openWaiters(connector, timeout, acl), Session::isOver, Session::close);
        places = new Places(new QueueRequests(session.requests, waiters), expiry, signals, losses);
        outliving = new OutlivingLeases(connector, acl);
        timers = Disposables.composite(
                new Heartbeat(session.handle, expiry, timeout).start(),
                Flux.interval(TICK).subscribe(tick -> places.all().forEach(Place::onTick)));
        session.listen(this::onEvent, this::onEnd);
    }

    private Duration negotiatedTimeout() {
        return session.timeout();
    }

    /** Asks for 5 s or an eighth of the locks' timeout, whichever is longer, but at most for that timeout. */
    private Session openWaiters(Connector connector, Duration locksTimeout, List<ACL> acl) throws IOException {
        long locks = locksTimeout.toMillis();
        long millis = Math.min(locks, Math.max(locks / 8, WAITERS_TIMEOUT.toMillis()));
        Session opened = new Session(connector, Duration.ofMillis(millis), acl);
        opened.listen(event -> {}, this::onWaitersEnd);
        return opened;
    }

    boolean isOver() {
        return timers.isDisposed() || session.isOver(); // a request can fail before the watcher hears of the end
    }

    private void onEvent(WatchedEvent event) {
        if (event.getType() != EventType.None) {
            places.onNodeChanged(event.getPath(), event.getType() == EventType.NodeDeleted);
        }
    }

    private void onWaitersEnd() {
        if (!isOver()) {
            places.all().forEach(Place::onWaitersExpired);
            places.signals.emit(new WaitSignal.Recheck());
        }
    }

    private void onEnd() {
        timers.dispose();
        // Otherwise the waiters' nodes would stay in the queues after their places are gone.
        waiters.close().subscribe(ended -> {}, e -> LOG.debug("Could not close the waiters' session; it expires", e));
        places.all().forEach(Place::onSessionEnded);
        places.signals.emit(new WaitSignal.Recheck());
    }

    /** Ends both sessions and deletes their nodes, except for the nodes of unexpired leases. */
    Mono<Void> close() {
        return Mono.defer(() -> {
            timers.dispose();
            List<Place.Lease> leases = places.all().stream()
                    .map(Place::lease)
                    .filter(Objects::nonNull)
                    .toList();
            return waiters.close()
                    .then(outliving.leaveToServers(leases, places.expiry.now()))
                    .then(session.close())
                    .onErrorResume(e -> {
                        LOG.warn(
                                "Could not leave the unexpired leases to ZooKeeper while closing; their locks stay"
                                        + " held until the session expires",
                                e);
                        session.abandon();
                        return Mono.empty();
                    });
        });
    }
}
