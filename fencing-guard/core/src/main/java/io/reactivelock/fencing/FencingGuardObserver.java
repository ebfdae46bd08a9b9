package io.reactivelock.fencing;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.internal.turns.CombinedObserver;
import java.time.Duration;
import java.util.List;

/**
 * A listener for the events of a fencing guard, for metrics, traces and logs. Register it with
 * {@link FencingGuardOptions#observer}.
 *
 * <p>All methods do nothing by default. They run on the thread of the event, which can be a driver's event loop, so
 * they must not block. Calls can be concurrent. An exception from a method is logged and otherwise ignored. Resource
 * names can have a high cardinality, so group them before you use them as metric tags.
 */
public interface FencingGuardObserver {
    /** An observer that ignores all events. */
    FencingGuardObserver NONE = new FencingGuardObserver() {};

    /** The end of an HTTP request with an {@code Idempotency-Key}. */
    enum RequestOutcome {
        /** The handler has responded or failed. */
        FIRST_RUN,
        /** The client gets the stored response. */
        REPLAY,
        /** A request with this key is still running. */
        CONFLICT,
        /** The key belongs to another request. */
        MISMATCH,
        /** The key or the body breaks a rule. */
        INVALID,
        /** The request has found no place, or no memory for its body. */
        OVERLOAD,
        /** The database, a limit or a mistake of the application has failed the request. */
        FAILURE
    }

    /**
     * Called after a token became the highest of its resource, or already was the highest. If {@code lockAndWrite}
     * advances in the transaction of its work, this call precedes the work, and a rollback can still undo the advance.
     *
     * @param resource the resource to write
     * @param token the token
     * @param took the time from the call to the commit, or to the start of the work that shares its transaction
     */
    default void advanced(String resource, FencingToken token, Duration took) {}

    /**
     * Called when the storage rejects a token. Either a holder wrote after losing its lock, or an advance failed
     * because the lock backend lost its token counter. Each exception is reported once, even if it passes through
     * nested calls.
     *
     * @param refusal the resource, the token presented and the highest one
     */
    default void refused(StaleTokenException refusal) {}

    /**
     * Called after {@link #refused} when {@code withLock} acquires the lock again with a token above the highest one.
     *
     * @param refusal the error of the advance
     */
    default void retried(StaleTokenException refusal) {}

    /**
     * Called when the guard fails. {@link FencingGuardException#kind()} tells whether the outcome is unknown. Each
     * exception is reported once, even if it passes through nested calls. Errors of the user's own work and SQL are not
     * reported.
     *
     * @param failure the error of the call
     */
    default void failed(FencingGuardException failure) {}

    /**
     * Called when a change of a fence has ended a database session, because an earlier holder's transaction was still
     * open there. That transaction is rolled back.
     *
     * @param resource the resource that the transaction had entered
     * @param session the server's id of the session: the process id on PostgreSQL, the connection id on MySQL
     */
    default void sessionEnded(String resource, long session) {}

    /**
     * Called once for each HTTP request that has or needs an {@code Idempotency-Key}, unless its client leaves before
     * the request has its turn.
     *
     * @param consumer the scope of the keys
     * @param outcome the end of the request
     */
    default void requestEnded(String consumer, RequestOutcome outcome) {}

    /**
     * Combines observers. Each event reaches all of them in the given order, even if one throws. The combination throws
     * afterwards, and the guard logs that exception. Several exceptions become suppressed exceptions of a new one.
     *
     * @param observers the observers to call
     * @return {@link #NONE} for no observer, the observer itself for one, and else an observer that calls all
     */
    static FencingGuardObserver all(FencingGuardObserver... observers) {
        List<FencingGuardObserver> all = List.of(observers);
        return switch (all.size()) {
            case 0 -> NONE;
            case 1 -> all.get(0);
            default -> new CombinedObserver(all);
        };
    }
}
