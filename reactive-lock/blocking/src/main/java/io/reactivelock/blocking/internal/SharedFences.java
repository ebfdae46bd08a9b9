package io.reactivelock.blocking.internal;

import java.sql.Connection;

/** Fences the connections of a pool whose tenants share one guard. Unwrap the guard's {@code DataSource} to this type. */
public interface SharedFences {
    /** Returns a connection that uses the fences of the guard's own connections, whatever its schema is. */
    Connection fenceInGuardsSchema(Connection connection);
}
