package io.reactivelock.fencing.internal;

import io.reactivelock.fencing.internal.session.SqlSession;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The schema in which the sessions of one pool find the guard. An application can move a session to another schema,
 * and the guard's statements must still reach the same fences. Thread-safe.
 *
 * <p>Each session is asked once, because a routing pool can lead to several guards. If two sessions answer differently,
 * the pool has no single schema, and each borrower must ask for itself.
 */
public final class GuardSchemas {
    private static final Logger LOG = Loggers.getLogger(GuardSchemas.class);

    /** The sessions that use the pool's schema. The set is weak, because a pool closes connections without notice. */
    private final Set<Object> sessions = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private volatile @Nullable String schema;
    private volatile boolean isAmbiguous;

    /** Returns the quoted schema of the pool, or null if no session has seen one, or if there are several. */
    @Nullable
    String ofPool() {
        return schema;
    }

    boolean isAmbiguous() {
        return isAmbiguous;
    }

    /** Returns the quoted schema for a session, or null if that session must be asked. */
    @Nullable
    String of(SqlSession<?> session) {
        String known = schema;
        return known != null && sessions.contains(session.identity()) ? known : null;
    }

    /** Records the schema in which a session finds the guard, or to which it has been directed. */
    synchronized void record(SqlSession<?> session, String found) {
        if (schema != null && !schema.equals(found)) {
            LOG.warn(
                    "The connections of one pool see different fencing guards, in {} and {}. Holders exclude each other"
                            + " only if they use the same one. Unless that is intended, drop one of the two",
                    schema,
                    found);
            isAmbiguous = true;
        }
        schema = isAmbiguous ? null : found;
        sessions.add(session.identity());
    }
}
