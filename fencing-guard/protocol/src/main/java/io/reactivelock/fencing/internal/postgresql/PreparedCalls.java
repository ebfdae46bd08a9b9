package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.SqlPool;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.session.SqlSession.Binding;
import io.reactivelock.fencing.postgresql.FenceCall;
import java.util.Set;
import reactor.util.Loggers;

/**
 * The choice between prepared calls and literals for one pool. The server parses and plans a text with literals again
 * for each call. A pool therefore gets prepared calls wherever they need no
 * further round trip, until one of its sessions loses a prepared statement. Thread-safe.
 */
final class PreparedCalls {
    /**
     * The SQLSTATEs of a prepared statement that is gone, or whose name is taken, as after DISCARD ALL or behind a
     * pooler. r2dbc-postgresql repeats such a call, and so reports only the aborted transaction.
     */
    private static final Set<String> UNPREPARED = Set.of("26000", "42P05", "25P02");

    private final SqlPool<?> pool;
    private volatile boolean keepsStatements = true;
    private volatile boolean hasPooler;

    PreparedCalls(SqlPool<?> pool) {
        this.pool = pool;
    }

    Sql of(MonitoredSession<?> link, FenceCall call) {
        boolean binds = keepsStatements && link.session().binding() != Binding.NONE;
        return new Sql(call.sql(), call.parameters(), false, !binds);
    }

    Sql of(MonitoredSession<?> link, PostgresScript script) {
        return script.toSql(preparesScripts(link));
    }

    boolean preparesScripts(MonitoredSession<?> link) {
        return keepsStatements && !hasPooler && link.session().binding() == Binding.SCRIPT;
    }

    /**
     * Notes the server's process for a session. A pooler greets with another id, and may lose prepared statements. Scripts
     * are not prepared there, because the script of a commit cannot be repeated after its failure.
     */
    void noteProcess(MonitoredSession<?> link, long process) {
        long greeted = link.session().handshakeSessionId();
        // A session that hides its id gives no sign of a pooler, but must not risk a prepared script either.
        if (greeted != process && (greeted != -1 || preparesScripts(link))) {
            hasPooler = true;
        }
    }

    boolean hasPooler() {
        return hasPooler;
    }

    /**
     * Tells whether a call that began a transaction has failed because it was prepared, and then chooses literals from
     * now on. The caller can roll back and repeat the call, because no work has run.
     */
    boolean givesUpAfter(Sql call, Throwable error) {
        if (call.needsLiterals() || !UNPREPARED.contains(String.valueOf(pool.state(error)))) {
            return false;
        }
        if (keepsStatements) {
            keepsStatements = false;
            Loggers.getLogger(PreparedCalls.class)
                    .warn(
                            "A database session has lost a prepared statement of the guard, as happens after DISCARD ALL"
                                    + " or behind a pooler. The guard now begins its transactions with plain texts, which is as"
                                    + " safe but slower. Turn off the driver's cache of prepared statements. The error was: {}",
                            error.getMessage());
        }
        return true;
    }
}
