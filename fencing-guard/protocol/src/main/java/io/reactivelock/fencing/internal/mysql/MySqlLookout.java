package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.Line;
import io.reactivelock.fencing.internal.Lookout;
import io.reactivelock.fencing.internal.Probe;
import io.reactivelock.fencing.internal.Sight;
import io.reactivelock.sql.internal.MySqlSessions;
import java.util.Locale;
import reactor.core.publisher.Mono;

/** Reads the process list, which shows a user its own sessions. */
record MySqlLookout(MySqlErrors errors) implements Lookout {

    private static final String SIGHT = "CASE WHEN state IN ('Sending to client', 'Writing to net') THEN 'SENDING'"
            + " WHEN time >= 1 AND (command = 'Sleep' OR state IN ('Receiving from client', 'Reading from net'))"
            + " THEN 'WAITING' ELSE 'WORKING' END";

    /**
     * Any node of a cluster can answer, so a missing session is never known to be gone. The brackets keep a proxy's rule
     * for queries from choosing a replica. Behind a proxy, {@code MAX} prefers a session that is WORKING to one that is SENDING.
     */
    private static final String LOOK = "(SELECT CASE WHEN CONNECTION_ID() = %2$d AND %1$d > 0"
            + " THEN COALESCE((SELECT " + SIGHT + " FROM information_schema.processlist"
            + " WHERE id = %1$d AND id <> CONNECTION_ID()), 'ELSEWHERE')"
            + " ELSE COALESCE((SELECT MAX(NULLIF(" + SIGHT + ", 'WAITING')) FROM information_schema.processlist"
            + " WHERE user = SUBSTRING_INDEX(USER(), '@', 1) AND id <> CONNECTION_ID() AND command <> 'Sleep'),"
            + " IF(@@read_only, 'HIDDEN', 'WAITING')) END)";

    /** The time of a session restarts with each statement of a procedure, so any working session may be the suspect. */
    @Override
    public Mono<Sight> look(Probe other, Line suspect, long silentSeconds, long askedSeconds) {
        String text = String.format(
                Locale.ROOT, LOOK, suspect.greetedId(), other.line().greetedId());
        return other.send(text).map(reply -> Sight.valueOf(reply.text()));
    }

    @Override
    public Mono<Void> end(Probe other, Line dead, long silentSeconds) {
        return Mono.justOrEmpty(MySqlSessions.directAddress(dead.identity(), dead.greetedId()))
                .flatMap(address -> other.send(address.kill("CONNECTION")))
                // The session has ended by itself, or was on another server.
                .onErrorComplete(e -> !errors.endsConnection(e))
                .then();
    }
}
