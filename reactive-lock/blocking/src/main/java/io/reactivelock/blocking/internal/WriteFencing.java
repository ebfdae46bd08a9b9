package io.reactivelock.blocking.internal;

import java.sql.Connection;

/**
 * Wraps a connection that is meant for reads, although its server may accept writes. The guard sends no SQL for those
 * reads, because the server may be a replica. Unwrap the guard's {@code DataSource} to this type.
 */
public interface WriteFencing {
    /**
     * Returns a connection that is fenced from a lock holder's first write.
     *
     * @param fencesCalls whether procedure calls, and function calls on PostgreSQL, count as writes. They may only read,
     *     so pass false if fencing them could advance a fence on a replica
     */
    Connection fenceWrites(Connection connection, boolean fencesCalls);

    /** Returns a connection that rejects the recognisable writes of a lock holder, with the given reason. */
    Connection rejectWrites(Connection connection, String reason);
}
