package io.reactivelock.blocking.internal;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * Limits a lock holder's wait for a connection. Unwrap the guard's {@code DataSource} to this type if you must inspect
 * a connection before deciding whether to fence it.
 */
public interface BorrowLimit {
    /** Borrows a connection on this thread, and fails if that takes longer than the {@code silenceLimit}. */
    Connection limit(ThreadLeases.Call<Connection, SQLException> borrow) throws SQLException;
}
