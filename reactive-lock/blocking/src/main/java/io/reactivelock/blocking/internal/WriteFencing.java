package io.reactivelock.blocking.internal;

import java.sql.Connection;

/**
 * Wraps a connection that is meant for reads, although its server may accept writes. The guard sends no SQL for those
 * reads, because the server may be a replica. Unwrap the guard's {@code DataSource} to this type.
 */
public interface WriteFencing {
    /** Returns a connection that is fenced from the first statement of a lock holder that may write. */
    Connection fenceWrites(Connection connection);

    /** Returns a connection that rejects the recognisable writes of a lock holder, with the given reason. */
    Connection rejectWrites(Connection connection, String reason);
}
