package io.reactivelock.fencing.r2dbc.internal;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Closes a fenced connection that Spring has leaked, once one of its leases has ended and it has been idle between two
 * checks, which run on a timer every five seconds. Each {@link FencedR2dbcConnection} has one detector and calls it
 * from any thread, but starts it only if it was checked out in a framework's transaction context.
 *
 * <p>Spring Framework 7 leaks a connection after a cancellation inside {@code REQUIRES_NEW} (spring-framework#32115) or
 * just after {@code BEGIN}, and after a statement in the Context of an ended transaction. {@link ConnectionAcquisition}
 * ensures that the pool has not taken the connection back in the meantime.
 */
final class ConnectionLeakDetector {
    private static final Logger LOG = Loggers.getLogger(ConnectionLeakDetector.class);

    /** The interval of the checks, and therefore the minimum idle time of a connection that counts as leaked. */
    private static final Duration IDLE_TIME = Duration.ofSeconds(5);

    private final Disposable.Swap timer = Disposables.swap();
    private final AtomicBoolean wasUsed = new AtomicBoolean(true);

    /**
     * Returns the timer for the first check. A pool's connections share it, because most are closed before it fires.
     */
    static ReplyTimeouts newTimer() {
        return new ReplyTimeouts(IDLE_TIME);
    }

    /** Starts the periodic checks, and subscribes to {@code close} when one of them finds a leak. */
    void start(ReplyTimeouts sharedTimer, TransactionController controller, Mono<Void> close) {
        FencedLeases.Chain<?> leases = controller.leases(); // those of the checkout; others may join later
        timer.update(sharedTimer.startLater(() -> Flux.interval(Duration.ZERO, IDLE_TIME)
                .onBackpressureDrop()
                .filter(tick -> isUnused(controller.isBusy()) && leases.hasEnded())
                .next()
                .subscribe(abandoned -> {
                    LOG.info(
                            "Closing a connection that has been unused since lock '{}' ended, and rolling back its"
                                    + " open transaction. Spring does not close a connection after some cancellations,"
                                    + " such as one inside REQUIRES_NEW",
                            FencingGuardException.excerpt(leases.tokens().firstKey()));
                    close.subscribe();
                })));
    }

    /** Returns whether the connection has been idle since the previous check, and starts the next interval. */
    private boolean isUnused(boolean isBusy) {
        return !wasUsed.getAndSet(isBusy) && !isBusy;
    }

    void recordUse() {
        wasUsed.set(true);
    }

    void stop() {
        timer.dispose();
    }
}
