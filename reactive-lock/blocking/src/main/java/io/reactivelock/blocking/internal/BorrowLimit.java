package io.reactivelock.blocking.internal;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * The guard's limit on a holder's wait for a connection. The guard's {@code DataSource} unwraps to it, for a framework
 * that must see a connection before it knows whether to fence it.
 */
public interface BorrowLimit {
    /** Runs a borrow on this thread, and fails it at the {@code silenceLimit}. */
    Connection limit(ThreadLeases.Call<Connection, SQLException> borrow) throws SQLException;
}
