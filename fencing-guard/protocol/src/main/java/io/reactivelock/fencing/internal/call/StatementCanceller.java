package io.reactivelock.fencing.internal.call;

import io.reactivelock.sql.internal.ConnectionTemplate;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Asks the server to cancel the running statement of a {@link GuardTransaction} that will roll back. Otherwise the
 * statement would keep its locks, or go on waiting for one. A cancel request can overtake its statement, so a timer
 * repeats it until {@link #end}. Each transaction has its own canceller. A failed request makes the connection
 * unusable, as does any request on MySQL. Thread-safe. (T4)
 */
final class StatementCanceller {
    private static final Logger LOG = Loggers.getLogger(StatementCanceller.class);

    /** The time in which a statement may finish by itself. Most do, and a cancel request needs a new connection. */
    private static final Duration INTERVAL = Duration.ofMillis(50);

    private final MonitoredSession<?> monitored;
    private final Sinks.Empty<Void> ended = Sinks.empty();
    private volatile boolean wasSent;
    private @Nullable Mono<Void> requests;
    private boolean hasEnded;

    StatementCanceller(MonitoredSession<?> monitored) {
        this.monitored = monitored;
    }

    /** Starts sending cancel requests after a short delay, unless they have already started or ended. */
    synchronized void start() {
        if (requests == null && !hasEnded) {
            requests = CancelBackoff.after(INTERVAL)
                    .takeUntilOther(ended.asMono())
                    .concatMap(tick -> sendOne(), 0)
                    .then()
                    .cache();
            requests.subscribe();
        }
    }

    private Mono<Void> sendOne() {
        wasSent = true;
        return monitored.interrupt(false).onErrorResume(e -> {
            monitored.markUnusable(); // the interrupt may still arrive
            LOG.debug("Could not interrupt a statement; its connection is closed", e);
            return Mono.empty();
        });
    }

    /**
     * Stops the requests, and completes after the last one. A request names a session and no statement, so a late one
     * would stop whatever runs there next, even for another borrower. On an unusable connection, it waits only briefly.
     */
    Mono<Void> end() {
        Mono<Void> started;
        synchronized (this) {
            hasEnded = true;
            started = requests;
        }
        if (started == null) {
            return Mono.empty();
        }
        ended.tryEmitEmpty();
        return monitored.isUnusable() ? ConnectionTemplate.startInterrupt(started) : started;
    }

    boolean wasSent() {
        return wasSent;
    }
}
