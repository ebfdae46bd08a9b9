package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.internal.session.PendingCalls;
import java.sql.SQLException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Tells dead-connection detection whether an application thread is blocked in a JDBC call on one connection. That
 * thread updates it under the connection's lock, and the detector reads {@link #needsServer} from its own thread.
 */
final class DriverWait implements PendingCalls.Call {

    private volatile boolean isInCall;
    private volatile boolean isAwaitingGuard;

    // Guarded by the connection's lock
    private int depth;
    private @Nullable PendingCalls registry;

    /** Marks the start of a JDBC call. Calls can nest, and each needs an {@link #exit}. */
    void enter() {
        depth++;
        isInCall = true;
    }

    void exit() {
        isInCall = --depth > 0;
        if (!isInCall && registry != null) {
            registry.end(this);
            registry = null;
        }
    }

    /**
     * Counts the current call as pending until the outermost {@link #exit}, unless it is already counted. Outside a
     * call, it does nothing.
     */
    void register(PendingCalls pendingCalls) {
        if (registry == null && isInCall) {
            registry = pendingCalls;
            pendingCalls.begin(this);
        }
    }

    /**
     * Waits for a step of the guard. This wait is not counted: the step counts its own calls, and may use another
     * connection.
     */
    <T> Optional<T> await(Mono<T> step) throws SQLException {
        isAwaitingGuard = true;
        try {
            return JdbcCalls.await(step);
        } finally {
            isAwaitingGuard = false;
        }
    }

    @Override
    public boolean needsServer() {
        return isInCall && !isAwaitingGuard;
    }
}
