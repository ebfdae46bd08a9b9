package io.reactivelock.fencing.jdbc;

import io.reactivelock.sql.internal.drivers.DriverSocket;
import io.reactivelock.sql.internal.drivers.JdbcSocket;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Implements {@code setReadOnly} for a {@link FencedConnection}, whose lock guards it. With a replication URL, that
 * call makes the driver switch to a replica, which may lack the previous lock holder's writes. Under a lease, the mode
 * is therefore undone if the driver's socket changes or is inaccessible, and is only reported to the application. (E24)
 */
final class ReadOnlyMode {
    private enum State {
        /** The application has not requested read-only mode. */
        OFF,
        /** The mode was set without a lease, so the driver may be on a replica. */
        UNCHECKED,
        /** The driver is read-only, and has stayed on its server. */
        APPLIED,
        /** The driver is back on the primary and writable, but {@code isReadOnly} still returns true. */
        EMULATED
    }

    private final Connection delegate;
    private State state = State.OFF;

    ReadOnlyMode(Connection delegate) {
        this.delegate = delegate;
    }

    /** Returns whether the application has turned read-only mode on. */
    boolean isRequested() {
        return state != State.OFF;
    }

    boolean isEmulated() {
        return state == State.EMULATED;
    }

    void set(boolean isReadOnly, boolean isUnderLease) throws SQLException {
        if (!isReadOnly || !isUnderLease || state == State.UNCHECKED || delegate.isClosed()) {
            delegate.setReadOnly(isReadOnly);
            state = isReadOnly ? State.UNCHECKED : State.OFF;
            return;
        }
        Optional<DriverSocket> before = socket();
        delegate.setReadOnly(true);
        state = State.UNCHECKED;
        // If the socket is inaccessible, assume that the driver has switched servers.
        if (before.isPresent() && before.equals(socket())) {
            state = State.APPLIED;
        } else {
            delegate.setReadOnly(false);
            state = State.EMULATED;
        }
    }

    /** Leaves a replica to which the driver switched before the lease. No transaction may be open. */
    void ensurePrimary() throws SQLException {
        if (state == State.UNCHECKED) {
            set(false, true);
            set(true, true);
        }
    }

    private Optional<DriverSocket> socket() throws SQLException {
        return JdbcSocket.of(JdbcConnections.unwrapPhysical(delegate));
    }
}
