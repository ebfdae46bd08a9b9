package io.reactivelock.zookeeper;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooKeeper;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Sends the heartbeats that {@link EarliestExpiry} needs, and leaves a server that does not answer them. ZooKeeper's
 * client alone would wait for two thirds of the session timeout, and leases would expire meanwhile.
 */
final class Heartbeat {
    private static final int BEATS_PER_TIMEOUT = 10;

    /** Lets a long session notice a silent server as early as a default session. */
    private static final Duration LONGEST_INTERVAL = Duration.ofSeconds(4);

    /** Counted in heartbeats, so that a pause of this JVM does not look like a silent server. */
    private static final Duration SILENCE = Duration.ofSeconds(8);

    private static final Logger LOG = Loggers.getLogger(Heartbeat.class);

    private final ZooKeeper handle;
    private final EarliestExpiry expiry;
    private final Duration requestedTimeout;
    private final AtomicInteger unanswered = new AtomicInteger();

    Heartbeat(ZooKeeper handle, EarliestExpiry expiry, Duration requestedTimeout) {
        this.handle = handle;
        this.expiry = expiry;
        this.requestedTimeout = requestedTimeout;
    }

    Disposable start() {
        return Mono.defer(() -> Mono.delay(interval()))
                .flatMap(due -> leaveSilentServer().thenReturn(due))
                .repeat()
                .subscribe(due -> beat());
    }

    private Duration interval() {
        int negotiated = handle.getSessionTimeout();
        Duration share =
                (negotiated > 0 ? Duration.ofMillis(negotiated) : requestedTimeout).dividedBy(BEATS_PER_TIMEOUT);
        return share.compareTo(LONGEST_INTERVAL) < 0 ? share : LONGEST_INTERVAL;
    }

    /** The handle notices the closed socket with the next heartbeat, and continues the session on a new connection. */
    private Mono<Void> leaveSilentServer() {
        if (!handle.getState().isConnected()) {
            unanswered.set(0);
        }
        return interval().multipliedBy(unanswered.get()).compareTo(SILENCE) < 0
                ? Mono.empty()
                : Mono.<Void>fromRunnable(this::closeSocket).subscribeOn(Schedulers.boundedElastic());
    }

    /**
     * Closes the socket, which blocks on ZooKeeper's Netty transport. An application may bring an older ZooKeeper
     * client without the method.
     */
    private void closeSocket() {
        unanswered.set(0);
        try {
            handle.getTestable().closeSocket();
        } catch (IOException | NoSuchMethodError e) {
            LOG.warn("Cannot close the connection to a silent ZooKeeper server; waiting for its read timeout", e);
        }
    }

    private void beat() {
        long sentAt = expiry.now();
        unanswered.incrementAndGet();
        handle.exists(
                "/",
                false,
                (code, path, context, stat) -> {
                    unanswered.set(0);
                    if (code == Code.OK.intValue()) {
                        expiry.answered(sentAt);
                    } else if (handle.getSessionId() == 0) {
                        expiry.begins(sentAt);
                    }
                },
                null);
    }
}
