package io.reactivelock.pgguard;

import io.reactivelock.fencing.postgresql.FenceErrors;
import io.vertx.sqlclient.DatabaseException;
import org.jspecify.annotations.Nullable;

/** The mapping from exceptions of the Vert.x PostgreSQL client to SQLSTATE codes. */
final class PgErrors {
    static final FenceErrors ERRORS = new FenceErrors(PgErrors::state);

    private PgErrors() {}

    private static @Nullable String state(Throwable error) {
        if (error instanceof DatabaseException answer) {
            String state = answer.getSqlState();
            return state == null ? FenceErrors.LOST : state;
        }
        return ClientSession.isLoss(error) ? FenceErrors.LOST : null;
    }
}
