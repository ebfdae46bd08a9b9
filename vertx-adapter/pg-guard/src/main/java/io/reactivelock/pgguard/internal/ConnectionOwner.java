package io.reactivelock.pgguard.internal;

import io.reactivelock.FencingToken;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A session that runs in a guarded transaction. */
public interface ConnectionOwner {
    /** Returns the transaction's connection, which is valid until the work ends, or null if it is from another pool. */
    @Nullable
    SqlConnection connectionFrom(Pool pool);

    /** Returns the tokens of the locks that the transaction has been opened for. */
    Map<String, FencingToken> tokens();
}
