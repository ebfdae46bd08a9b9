package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.liveness.Probe;
import io.reactivelock.fencing.internal.liveness.SessionInspector;
import io.reactivelock.fencing.internal.session.PhysicalConnection;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.sql.internal.MySqlAddress;
import io.reactivelock.sql.internal.MySqlSessions;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import reactor.core.publisher.Mono;

/**
 * Finds out whether the server is still executing a statement for a connection that has not replied. Dead-connection
 * detection calls it with a second connection. It reads the process list, which shows a user its own sessions, except
 * while they run another user's stored program. Stateless.
 */
record MySqlInspector(MySqlErrors errors) implements SessionInspector {

    /**
     * The start of a condition for a session that is executing a statement. A killed session does not count, because
     * the guard's own cancel would otherwise keep a dead connection open. Neither does one that is sending to its
     * client or receiving from it.
     */
    private static final String WORKING = "EXISTS (SELECT 1 FROM information_schema.processlist"
            + " WHERE id <> CONNECTION_ID() AND command NOT IN ('Sleep', 'Killed') AND COALESCE(state, '') NOT IN"
            + " ('Sending to client', 'Writing to net', 'Receiving from client', 'Reading from net') AND ";

    /**
     * Returns WORKING, UNLISTED if the process list lacks a valid ID, or else UNKNOWN, which counts as inactive. The
     * arguments are a session ID, a condition that this ID is valid on this server, and a minimum running time in
     * seconds. Without a valid ID, any statement of this user that has run that long counts. The parentheses keep a
     * proxy from routing the query to a replica.
     */
    private static final String ACTIVITY = "(SELECT CASE WHEN NOT (%2$s)"
            + " THEN IF(" + WORKING + "user = SUBSTRING_INDEX(USER(), '@', 1) AND time >= %3$d), 'WORKING', 'UNKNOWN')"
            + " WHEN " + WORKING + "id = %1$d) THEN 'WORKING'"
            + " WHEN EXISTS (SELECT 1 FROM information_schema.processlist WHERE id = %1$d) THEN 'UNKNOWN'"
            + " ELSE 'UNLISTED' END)";

    /**
     * The errors of EXPLAIN FOR CONNECTION that prove the session exists: no privilege, or an unsupported statement.
     */
    private static final Set<Integer> EXISTS = Set.of(1045, 1227, 3012);

    @Override
    public Mono<Boolean> isActive(Probe other, PhysicalConnection silent, long silentSeconds) {
        long handshakeId = silent.handshakeSessionId();
        Optional<MySqlAddress> first = MySqlSessions.firstAddress(silent.identity());
        // The client of Vert.x does not keep the handshake ID, so its session ID comes from the cached address.
        long id =
                handshakeId > 0 ? handshakeId : first.map(MySqlAddress::session).orElse(-1L);
        String namesSession = first.map(address -> address.session() == id ? address.isThisServer() : "FALSE")
                .orElse(id > 0 ? "CONNECTION_ID() = " + other.connection().handshakeSessionId() : "FALSE");
        return other.send(String.format(Locale.ROOT, ACTIVITY, id, namesSession, (silentSeconds + 1) / 2))
                .map(Reply::text)
                .flatMap(seen -> seen.equals("UNLISTED") ? exists(other, id) : Mono.just(seen.equals("WORKING")));
    }

    /**
     * Emits whether an unlisted session exists, in which case it is assumed to be running another user's stored
     * program. Any error outside {@link #EXISTS} gives false.
     */
    private Mono<Boolean> exists(Probe other, long id) {
        return other.errorOf("EXPLAIN FOR CONNECTION " + id, errors::isRejection)
                .map(EXISTS::contains)
                .defaultIfEmpty(true);
    }
}
