package io.reactivelock.fencing.internal.liveness;

import io.reactivelock.fencing.internal.session.PhysicalConnection;
import reactor.core.publisher.Mono;

/**
 * The statements with which one connection asks the server about another one of the same user. An answer can keep a
 * connection open, but never closes it.
 *
 * <p>A pooler hides which session belongs to a connection. Any working session of the user then counts, if it has been
 * busy for half of the silence. Short statements of other clients therefore keep no dead connection open.
 */
public interface SessionInspector {

    /**
     * Emits whether the session of a silent connection is at work. A session that waits for its client is not.
     *
     * @param silentSeconds the time for which the connection has made no progress
     */
    Mono<Boolean> isActive(Probe probe, PhysicalConnection silent, long silentSeconds);
}
