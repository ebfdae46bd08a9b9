package io.reactivelock.pgguard.internal;

import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import org.jspecify.annotations.Nullable;

/** A session that runs in a guarded transaction. */
public interface ConnectionOwner {
    /** Returns the transaction's connection, which is valid until the work ends, or null if it is from another pool. */
    @Nullable
    SqlConnection connectionFrom(Pool pool);
}
