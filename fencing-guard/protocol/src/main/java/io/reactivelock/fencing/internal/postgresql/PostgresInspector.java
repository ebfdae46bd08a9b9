package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.liveness.Probe;
import io.reactivelock.fencing.internal.liveness.SessionInspector;
import io.reactivelock.fencing.internal.session.PhysicalConnection;
import io.reactivelock.fencing.internal.session.Reply;
import java.util.Locale;
import reactor.core.publisher.Mono;

/**
 * Finds out whether the server is still working for a connection that has not replied for a while. Dead-connection
 * detection calls it with a second connection, on which it queries {@code pg_stat_activity}; that view shows a login
 * role the details of its own sessions. Stateless.
 */
enum PostgresInspector implements SessionInspector {
    INSTANCE;

    /**
     * Emits whether the silent connection's backend is running a statement, and is not waiting for its client. The
     * backend must be older than the silence, because a process id can be reused after a failover. Behind a pooler, the
     * ids from the handshake are not the server's, and a driver may hide them. Any working session of the same user
     * then counts, if its transaction or statement is older than half the silence.
     *
     * <p>The query resets the role, which could hide the sessions, and the search_path, which could lead to other
     * functions. It ends with ROLLBACK, because a borrowed connection may arrive with an open transaction.
     */
    @Override
    public Mono<Boolean> isActive(Probe other, PhysicalConnection silent, long silentSeconds) {
        String text = String.format(
                Locale.ROOT,
                "BEGIN; SET LOCAL ROLE NONE; SET LOCAL search_path = pg_catalog;"
                        + " SELECT EXISTS (SELECT FROM pg_stat_activity WHERE usename = session_user AND pid <> pg_backend_pid()"
                        + " AND backend_type = 'client backend' AND wait_event_type IS DISTINCT FROM 'Client' AND state <> 'idle'"
                        + " AND CASE WHEN pg_backend_pid() = %2$d AND %1$d > 0"
                        + " THEN pid = %1$d AND backend_start < now() - interval '%3$d s'"
                        + " ELSE least(xact_start, query_start) < now() - interval '%3$d s' / 2 END); ROLLBACK",
                silent.handshakeSessionId(),
                other.connection().handshakeSessionId(),
                silentSeconds);
        return other.send(text).map(Reply::isTrue);
    }
}
