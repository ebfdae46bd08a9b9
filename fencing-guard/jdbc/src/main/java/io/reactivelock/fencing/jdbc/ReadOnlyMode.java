package io.reactivelock.fencing.jdbc;

import io.reactivelock.sql.internal.drivers.DriverSocket;
import io.reactivelock.sql.internal.drivers.JdbcSocket;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * The read-only mode that an application has chosen for its connection. A driver with a replication URL answers that
 * mode by moving to a replica, which can lack the writes of the last holder. A holder's driver therefore keeps the mode
 * only if it stays on its socket. The connection's turn guards this object. (E24)
 */
final class ReadOnlyMode {
    private enum State {
        /** The application has not asked for the mode. */
        OFF,
        /** The driver got the mode without a lease, and may have moved. */
        UNCHECKED,
        /** The driver has the mode, and has kept its session. */
        IN_PLACE,
        /** The driver is back in its first session, and only the application believes in the mode. */
        WITHHELD
    }

    private final Connection real;
    private State state = State.OFF;

    ReadOnlyMode(Connection real) {
        this.real = real;
    }

    /** Tells whether the application has turned the mode on. Connector/J would ask the server. */
    boolean isChosen() {
        return state != State.OFF;
    }

    boolean isWithheld() {
        return state == State.WITHHELD;
    }

    void choose(boolean isReadOnly, boolean isUnderLease) throws SQLException {
        if (!isReadOnly || !isUnderLease || state == State.UNCHECKED || real.isClosed()) {
            real.setReadOnly(isReadOnly);
            state = isReadOnly ? State.UNCHECKED : State.OFF;
            return;
        }
        Optional<DriverSocket> before = socket();
        real.setReadOnly(true);
        state = State.UNCHECKED;
        // A driver that hides its socket may have moved too.
        if (before.isPresent() && before.equals(socket())) {
            state = State.IN_PLACE;
        } else {
            real.setReadOnly(false);
            state = State.WITHHELD;
        }
    }

    /** Brings back a driver that has moved before the lease. The connection must have no open transaction. */
    void checkForHolder() throws SQLException {
        if (state == State.UNCHECKED) {
            choose(false, true);
            choose(true, true);
        }
    }

    private Optional<DriverSocket> socket() throws SQLException {
        return JdbcSocket.of(JdbcConnections.unwrapPhysical(real));
    }
}
