package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.internal.call.CallRunner;
import java.util.List;
import reactor.core.publisher.Mono;

/** One database's lock on the names of one {@link TransactionLock} call. Immutable. */
interface NameLock {
    /** Describes the names in error messages. */
    String description();

    /** Returns the distinct numbers that the database locks, sorted so that all callers lock in the same order. */
    List<Long> keys();

    /**
     * Locks the names in the connection's transaction, and emits whether all are locked. A mode that waits never emits
     * false, but fails at the lock timeout.
     */
    Mono<Boolean> acquire(CallRunner<Connection> runner, Connection connection, Mode mode);

    /** Whether to wait for a lock, and whether the transaction is the tool's own or the caller's. */
    enum Mode {
        WAIT_IN_OWN,
        /** Waits in the tool's own transaction, whose begin has already set the lock timeout. */
        WAIT_IN_LIMITED,
        TRY_IN_OWN,
        WAIT_IN_CALLERS,
        TRY_IN_CALLERS;

        boolean waits() {
            return this != TRY_IN_OWN && this != TRY_IN_CALLERS;
        }

        boolean isOwn() {
            return this != WAIT_IN_CALLERS && this != TRY_IN_CALLERS;
        }
    }
}
