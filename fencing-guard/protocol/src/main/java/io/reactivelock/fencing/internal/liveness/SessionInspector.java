package io.reactivelock.fencing.internal.liveness;

import io.reactivelock.fencing.internal.session.PhysicalConnection;
import reactor.core.publisher.Mono;

/**
 * The database-specific query for whether another session of the same user is executing a statement.
 * {@link SessionActivityProbe} calls it for one silent connection at a time, and supplies a second connection for the
 * query. The result can keep the silent connection open, but never closes it.
 *
 * <p>A pooler hides which session belongs to a connection. Any active session of the user then counts, if it has been
 * busy for half of the silence. Short statements of other clients therefore keep no dead connection open.
 */
public interface SessionInspector {

    /**
     * Emits whether the session of a silent connection is active. A session that waits for its client is not. False
     * also means that the server cannot tell, so it does not prove the connection dead.
     *
     * @param silentSeconds a lower bound of the time for which the connection has made no progress
     */
    Mono<Boolean> isActive(Probe probe, PhysicalConnection silent, long silentSeconds);
}
