package io.reactivelock.fencing.r2dbc.internal;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Closes a connection that Spring has leaked. It does so after a cancellation inside REQUIRES_NEW or just after BEGIN,
 * and after a statement in the Context of an ended transaction. {@link ConnectionAcquisition} ensures that the pool has
 * not taken the connection back in the meantime.
 */
final class Abandonment {
    private static final Logger LOG = Loggers.getLogger(Abandonment.class);

    /** How long a connection must be unused to count as abandoned. */
    private static final Duration UNUSED = Duration.ofSeconds(5);

    private final Disposable.Swap timer = Disposables.swap();
    private final AtomicBoolean wasUsed = new AtomicBoolean(true);

    /** Returns the timer for the first look, which the connections of a pool share. Most are closed before it. */
    static ReplyTimeouts newTimer() {
        return new ReplyTimeouts(UNUSED);
    }

    /** Subscribes to the close once the leases have ended, and the connection has not been used for a while. */
    void track(
            ReplyTimeouts firstLook,
            String lock,
            BooleanSupplier isBusy,
            BooleanSupplier haveLeasesEnded,
            Mono<Void> close) {
        timer.update(firstLook.startLater(() -> Flux.interval(Duration.ZERO, UNUSED)
                .onBackpressureDrop()
                .filter(tick -> isUnused(isBusy.getAsBoolean()) && haveLeasesEnded.getAsBoolean())
                .next()
                .subscribe(abandoned -> {
                    LOG.info(
                            "Closing a connection that has been unused since lock '{}' ended, and rolling back its"
                                    + " open transaction. Spring does not close a connection after some cancellations,"
                                    + " such as one inside REQUIRES_NEW",
                            FencingGuardException.excerpt(lock));
                    close.subscribe();
                })));
    }

    private boolean isUnused(boolean isBusy) {
        return !wasUsed.getAndSet(isBusy) && !isBusy;
    }

    void noteUse() {
        wasUsed.set(true);
    }

    void stop() {
        timer.dispose();
    }
}
