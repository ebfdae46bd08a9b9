package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.liveness.Probe;
import io.reactivelock.fencing.internal.liveness.SessionInspector;
import io.reactivelock.fencing.internal.session.PhysicalConnection;
import io.reactivelock.fencing.internal.session.Reply;
import java.util.Locale;
import reactor.core.publisher.Mono;

/** Reads {@code pg_stat_activity}, which shows a login role the details of its own sessions. */
enum PostgresInspector implements SessionInspector {
    INSTANCE;

    /**
     * After a failover, a younger session can have the same id. A pooler greets with ids of its own, which the asking
     * connection notices. A role that the pool has set would not see the sessions, and a search path could lead to
     * other functions. The text ends with a rollback, because a borrowed connection can bring a foreign transaction.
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
