package io.reactivelock.fencing.internal.turns;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/** Notifies a {@link FencingGuardObserver}, and logs its exceptions. Thread-safe. */
public record GuardObservation(FencingGuardObserver observer) {
    private static final Logger LOG = Loggers.getLogger(FencingGuardObserver.class);

    /**
     * Creates an observation for the observer of the options.
     *
     * @param options the guard's options
     * @return the observation
     */
    public static GuardObservation of(FencingGuardOptions options) {
        return new GuardObservation(options.observer());
    }

    /** {@return whether an observer is registered} */
    public boolean isObserved() {
        return observer != FencingGuardObserver.NONE;
    }

    /** {@return the current time in nanoseconds, for measuring durations only} */
    public long moment() {
        return Schedulers.parallel().now(TimeUnit.NANOSECONDS);
    }

    /**
     * Reports a committed advance.
     *
     * @param resource the resource to write
     * @param token the token
     * @param since the {@link #moment} of the call
     */
    public void advanced(String resource, FencingToken token, long since) {
        tell(() -> observer.advanced(resource, token, Duration.ofNanos(moment() - since)));
    }

    /**
     * Reports the error of a call. Ignores user errors, and errors that were already reported: the work of a write can
     * fail with the error of a nested call.
     *
     * @param error the error of the call
     */
    public void ended(Throwable error) {
        if (!isObserved() || !(error instanceof ObservedException own) || !own.isNew()) {
            return;
        }
        tell(() -> {
            if (own instanceof StaleTokenException refusal) {
                observer.refused(refusal);
            } else if (own instanceof FencingGuardException failure) {
                observer.failed(failure);
            }
        });
    }

    /**
     * Reports a database session that a change of a fence has ended. Logs a warning, even without an observer.
     *
     * @param resource the resource that the session's transaction had entered
     * @param session the server's id of the session
     */
    public void sessionEnded(String resource, long session) {
        LOG.warn(
                "Ended database session {}, because its transaction outlasted its lease of resource '{}'"
                        + ". Look for a paused holder, or for a commit that follows the release",
                session,
                FencingGuardException.excerpt(resource));
        tell(() -> observer.sessionEnded(resource, session));
    }

    public void retried(StaleTokenException refusal) {
        tell(() -> observer.retried(refusal));
    }

    private static void tell(Runnable event) {
        try {
            event.run();
        } catch (Throwable e) { // includes Error: an observer must not affect a write
            LOG.warn("A FencingGuardObserver threw an exception; the event is dropped", e);
        }
    }
}
