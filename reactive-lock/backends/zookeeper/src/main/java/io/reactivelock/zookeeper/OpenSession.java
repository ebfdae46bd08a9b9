package io.reactivelock.zookeeper;

import io.reactivelock.Holder;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.zookeeper.ZooKeeperLockBackend.Connector;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/** One ZooKeeper session, with its handle and its locks. */
final class OpenSession implements ServerSession, Watcher {
    /** The longest delay before an expired place is removed. A new lease is watched after at most two intervals. */
    private static final Duration LOOK_INTERVAL = Duration.ofMillis(100);

    private static final Logger LOG = Loggers.getLogger(OpenSession.class);

    private final SessionLife life = new SessionLife();
    private final ZooKeeper handle;
    private final Requests requests;
    private final Sessions<WaitingSession> waiters;
    private final LockSession locks;
    private final LeftLeases leftLeases;
    private final Disposable timers;
    private volatile boolean over;

    OpenSession(
            Connector connector,
            Duration timeout,
            List<ACL> acl,
            Listeners<WaitSignal> signals,
            Listeners<Holder> losses)
            throws IOException {
        handle = connector.connect((int) timeout.toMillis(), this);
        requests = new Requests(handle, acl);
        waiters = new Sessions<>(() -> new WaitingSession(connector, timeout, acl, this::onWaitersExpired));
        locks = new LockSession(requests, life, waiters, signals, losses);
        leftLeases = new LeftLeases(connector, acl);
        timers = Disposables.composite(
                new SessionHeartbeat(handle, life, timeout).start(),
                Flux.interval(LOOK_INTERVAL).subscribe(look -> locks.lookAfterPlaces()));
    }

    Requests requests() {
        return requests;
    }

    LockSession locks() {
        return locks;
    }

    @Override
    public boolean isOver() {
        return over || !handle.getState().isAlive(); // a request can fail before the watcher hears of the end
    }

    private void onWaitersExpired() {
        locks.onWaitersExpired();
    }

    @Override
    public void process(WatchedEvent event) {
        if (event.getType() != EventType.None) {
            locks.onEvent(event);
        } else if (!handle.getState().isAlive()) {
            over = true;
            timers.dispose();
            // Otherwise the waiters' nodes would stay in the queues after their places are gone.
            waiters.close()
                    .subscribe(ended -> {}, e -> LOG.debug("Could not close the waiters' session; it will expire", e));
            locks.onExpired();
        } else if (event.getState() == KeeperState.Disconnected) {
            locks.onDisconnected();
        }
    }

    /** Ends the session and deletes its nodes, except for the nodes of unexpired leases. */
    @Override
    public Mono<Void> close() {
        return Mono.defer(() -> {
            over = true;
            timers.dispose();
            return waiters.close()
                    .then(leftLeases.leave(locks.held(), life.now()))
                    .then(Handle.close(handle))
                    .onErrorResume(e -> {
                        LOG.warn(
                                "Could not leave the unexpired leases to ZooKeeper while closing; their locks stay"
                                        + " held until the session expires",
                                e);
                        Handle.abandon(handle);
                        return Mono.empty();
                    })
                    .doFinally(end -> locks.onClosed());
        });
    }
}
