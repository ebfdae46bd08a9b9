package io.reactivelock.fencing.internal.postgresql;

import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.call.SqlPool;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.session.SqlSession.Binding;
import java.util.Set;
import reactor.util.Loggers;

/**
 * Decides whether the first call of a guard transaction and the checks of a fenced connection are prepared statements
 * or SQL with literals, which the server must parse and plan each time. It prefers prepared statements wherever they
 * need no additional round trip, until a session loses one. It also remembers whether the pool connects through a
 * pooler such as PgBouncer.
 *
 * <p>{@link PostgresDialect} owns one instance, which all its sessions share. Each guard of a pool has its own.
 * Thread-safe.
 */
final class PreparePolicy {
    /**
     * The SQLSTATEs of a prepared statement that is gone or whose name is taken, as after DISCARD ALL or behind a
     * pooler. r2dbc-postgresql 1.1.3 retries such a call, and so reports only the aborted transaction.
     */
    private static final Set<String> UNPREPARED = Set.of("26000", "42P05", "25P02");

    private final SqlPool<?> pool;

    /** False once a session has lost a prepared statement. */
    private volatile boolean keepsStatements = true;

    private volatile boolean hasPooler;

    PreparePolicy(SqlPool<?> pool) {
        this.pool = pool;
    }

    Sql toSql(MonitoredSession<?> monitored, Sql call) {
        boolean binds = keepsStatements && monitored.session().binding() != Binding.NONE;
        return new Sql(call.text(), call.values(), false, !binds);
    }

    /** Returns whether SQL with several statements can be prepared on this session. */
    boolean preparesScripts(MonitoredSession<?> monitored) {
        return keepsStatements && !hasPooler && monitored.session().binding() == Binding.SCRIPT;
    }

    /**
     * Detects a pooler by comparing {@code pg_backend_pid()} with the process id from the connection's handshake. A
     * pooler may lose prepared statements, and a failed commit cannot be retried, so scripts are not prepared there.
     */
    void detectPooler(MonitoredSession<?> monitored, long process) {
        long handshakeId = monitored.session().handshakeSessionId();
        // A session that hides its id gives no sign of a pooler, but must not risk a prepared script either.
        if (handshakeId != process && (handshakeId != -1 || preparesScripts(monitored))) {
            hasPooler = true;
        }
    }

    /** Returns whether {@link #detectPooler} has ever found or assumed a pooler. False does not rule one out. */
    boolean hasPooler() {
        return hasPooler;
    }

    /**
     * Returns whether a transaction's first call failed because its prepared statement was lost, and if so switches
     * this policy to literals for good. The caller can then roll back and retry, because no work has run.
     */
    boolean disableIfLost(Sql call, Throwable error) {
        if (call.needsLiterals() || !UNPREPARED.contains(String.valueOf(pool.state(error)))) {
            return false;
        }
        if (keepsStatements) {
            keepsStatements = false;
            Loggers.getLogger(PreparePolicy.class)
                    .warn(
                            "A database session has lost a prepared statement of the guard, as happens after DISCARD ALL"
                                    + " or behind a pooler. The guard now begins its transactions with plain texts, which is as"
                                    + " safe but slower. Turn off the driver's cache of prepared statements. The error was: {}",
                            error.getMessage());
        }
        return true;
    }
}
