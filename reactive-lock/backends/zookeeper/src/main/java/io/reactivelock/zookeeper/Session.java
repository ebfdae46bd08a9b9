package io.reactivelock.zookeeper;

import io.reactivelock.zookeeper.ZooKeeperLockBackend.Connector;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** One ZooKeeper session and its handle. The constructor may block. */
final class Session {
    final ZooKeeper handle;
    final Requests requests;
    private volatile Watcher watcher = event -> {};

    Session(Connector connector, Duration timeout, List<ACL> acl) throws IOException {
        handle = connector.connect((int) timeout.toMillis(), event -> watcher.process(event));
        requests = new Requests(handle, acl);
    }

    /** Reports events from now on. The end of the session is reported once, even if it came earlier. */
    void listen(Watcher onEvent, Runnable onEnd) {
        AtomicBoolean ended = new AtomicBoolean();
        watcher = event -> {
            if (event.getState() != KeeperState.Expired && !isOver()) {
                onEvent.process(event);
            } else if (!ended.getAndSet(true)) {
                onEnd.run();
            }
        };
        if (isOver() && !ended.getAndSet(true)) {
            onEnd.run();
        }
    }

    /** Returns the negotiated timeout, or zero before the first reply and after an expiry. */
    Duration timeout() {
        return Duration.ofMillis(handle.getSessionTimeout());
    }

    boolean isOver() {
        return !handle.getState().isAlive();
    }

    /** Ends the session and deletes its nodes. Completes when the servers have confirmed the end. */
    Mono<Void> close() {
        return Mono.<Void>fromCallable(() -> {
                    handle.close();
                    return null;
                })
                .subscribeOn(Schedulers.boundedElastic());
    }

    /**
     * Closes the connection but leaves the session to expire on the servers. ZooKeeper offers this only through its
     * test API, which Curator uses too.
     */
    void abandon() {
        handle.getTestable().injectSessionExpiration();
    }
}
