package io.reactivelock.fencing.internal.call;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.session.FenceErrors.Stage;
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.shared.internal.FailureReason;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Finds and caches the schema with the guard's tables for the sessions of one pool. An application can switch a
 * session's schema, and the guard's statements must still reach the same fences. {@link CallRunner} and
 * {@code ApplicationTransaction} use it. Thread-safe.
 *
 * <p>If the pool has one database, all its sessions use the schema that {@link HomeSchema} has found. Otherwise, the
 * schema is recorded for each physical connection, because a routing pool can lead to several guards. If two sessions
 * report different schemas, the pool is ambiguous: each checkout needs its own query, or fails if the pool cannot route.
 */
public final class SchemaLocator {
    private static final Logger LOG = Loggers.getLogger(SchemaLocator.class);

    /** The sessions that use the pool's schema. The set is weak, because a pool closes connections without notice. */
    private final Set<Object> sessions = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private volatile @Nullable String schema;
    private volatile @Nullable String home;

    /** Describes the two schemas of an ambiguous pool. */
    private volatile @Nullable String conflict;

    /** Returns the quoted schema of the pool, or null if no session has seen one, or if there are several. */
    @Nullable
    String ofPool() {
        return schema;
    }

    /** Returns the quoted schema that applies to all sessions, or null if none is known to. */
    @Nullable
    String home() {
        return home;
    }

    public boolean isAmbiguous() {
        return conflict != null;
    }

    /** Returns the quoted schema for a session, or null if that session must be asked. */
    @Nullable
    String of(SqlSession<?> session) {
        String known = schema;
        return known != null && (home != null || sessions.contains(session.identity())) ? known : null;
    }

    /** Records the schema in which a fresh connection finds the guard. */
    synchronized void settle(SqlSession<?> session, String found) {
        if ("".equals(session.address()) && !isAmbiguous()) {
            schema = found;
            home = found;
        } else {
            record(session, found);
        }
    }

    /**
     * Records the schema in which a session finds the guard, or to which it has been directed. A second schema makes the
     * pool ambiguous for good.
     *
     * @throws FencingGuardException if an ambiguous pool has one database, where chance would choose a holder's guard
     */
    synchronized void record(SqlSession<?> session, String found) {
        if (home != null) {
            return;
        }
        boolean mayRoute = !"".equals(session.address());
        if (schema != null && !schema.equals(found)) {
            conflict = "The connections of one pool see different fencing guards, in " + schema + " and " + found
                    + ". Holders exclude each other only if they use the same one";
            if (mayRoute) {
                LOG.warn(conflict + ". Unless the pool routes to several databases, drop one of the two");
            }
        }
        schema = isAmbiguous() ? null : found;
        if (isAmbiguous() && !mayRoute) {
            String message = conflict + ", so stop all instances, and merge the guards, as docs/upgrading.md describes";
            throw FailureReason.SEVERAL_GUARDS.attachTo(
                    new FencingGuardException(FencingGuardException.Kind.PERMANENT, message, null));
        }
        sessions.add(session.identity());
    }

    /**
     * Finds the schema for an application's connection, and qualifies the guard's later statements with it. A session
     * that may have switched its schema, or whose transaction is aborted, uses the pool's schema, which may take a
     * second connection to find. If no schema is found, the names stay unqualified. Returns {@code Mono.empty()} if no
     * query is needed.
     */
    public Mono<Void> locate(
            CallRunner<?> runner, MonitoredSession<?> monitored, SessionState state, String description) {
        Dialect dialect = runner.dialect();
        String known = state.schema() != null ? state.schema() : of(monitored.session());
        if (known != null) {
            use(known, monitored, state);
            // R2DBC guards of one factory share this object, so this guard's dialect may not know the schema yet.
            Mono<Void> query = dialect.learnCallStyle(monitored);
            return OptionalSteps.isNothing(query)
                    ? query
                    : query.onErrorMap(e -> dialect.errors().translateGuardError(description, Stage.OPEN, e));
        }
        Mono<String> ofSession = dialect.locate(monitored)
                .onErrorMap(e -> dialect.errors().translateGuardError(description, Stage.OPEN, e));
        Mono<String> ofHome =
                Mono.justOrEmpty(schema).switchIfEmpty(isAmbiguous() ? Mono.empty() : runner.locateHome(description));
        Mono<String> ofPool = ofHome.switchIfEmpty(runner.locate(description));
        return (state.mayHaveLeftSchema() ? ofPool.switchIfEmpty(ofSession) : ofSession.switchIfEmpty(ofHome))
                .doOnNext(found -> record(monitored.session(), found))
                // An aborted transaction rejects every query, but must still be able to roll back or to recover.
                .onErrorResume(
                        error -> FailureReason.TRANSACTION_ABORTED.isOf(error) && !isAmbiguous(),
                        aborted -> ofPool.switchIfEmpty(Mono.error(aborted)))
                .doOnNext(found -> use(found, monitored, state))
                .then();
    }

    private static void use(String schema, MonitoredSession<?> monitored, SessionState state) {
        state.foundSchema(schema);
        monitored.qualifyWith(schema);
    }
}
