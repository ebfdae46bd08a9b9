package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/**
 * The entry of a whole session, which outlasts commits. The session must leave before it is reused, because the next
 * holder would otherwise end it under a later borrower.
 */
final class SessionEntry {
    private static final String LEAVE = "SELECT fencing_guard_leave_session($1::pg_catalog.text)";

    private final MonitoredSession<?> link;

    /** The resource, the token and the holder of each lease. */
    private final List<List<Object>> leases;

    private volatile boolean mayBeHeld;

    SessionEntry(MonitoredSession<?> link, List<List<Object>> leases) {
        this.link = link;
        this.leases = leases;
    }

    boolean mayBeHeld() {
        return mayBeHeld;
    }

    /**
     * Enters and commits. Emits false behind a pooler, which could give the session and its entry to another client.
     * The server recognises a pooler by the process id in the client's greeting, which is then not its own.
     *
     * @param begun a script that leaves a transaction of the guard open
     * @param call the statement of {@link InstalledSchema#sessionEntry}
     */
    Mono<Boolean> enter(PostgresScript begun, String call, Function<PostgresScript, Mono<Reply>> send) {
        // The flag comes first, because a script that fails halfway can have entered some of the resources.
        mayBeHeld = true;
        for (List<Object> lease : leases) {
            List<Object> values = new ArrayList<>(lease);
            values.add((int) link.session().handshakeSessionId());
            begun.add(call, values);
        }
        return send.apply(begun.add("COMMIT"))
                .map(reply -> mayBeHeld = Boolean.TRUE.equals(
                        reply.rows().get(reply.rows().size() - 1).get(0)));
    }

    /** Adds the calls that release the session's locks. It must still leave, because a rollback restores its note. */
    PostgresScript unlocking(PostgresScript script) {
        leases.forEach(lease -> script.add(LEAVE, lease.subList(0, 1)));
        return script;
    }

    /**
     * Leaves and commits. After an error, the entry may remain.
     *
     * @param begun a script that leaves a transaction of the guard open
     */
    Mono<Void> leave(PostgresScript begun) {
        return link.send(unlocking(begun).add("COMMIT").toSql(false))
                .doOnNext(left -> mayBeHeld = false)
                .then();
    }

    /** Leaves if need be, or closes the connection. The application's statements have their outcome, and get no error. */
    Mono<Void> leave() {
        if (!mayBeHeld) {
            return Mono.empty();
        }
        mayBeHeld = false;
        return leave(new PostgresScript().add("BEGIN"))
                .doOnError(e -> link.markUnusable())
                .onErrorComplete();
    }
}
