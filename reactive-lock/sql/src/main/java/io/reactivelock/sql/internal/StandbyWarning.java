package io.reactivelock.sql.internal;

import org.jspecify.annotations.Nullable;

/**
 * Recognises PostgreSQL's warning that a commit has stopped waiting for its synchronous standby. Such a commit succeeds
 * locally but can be lost in a failover, so the lock backend and the guard must not report success. (E10)
 */
public final class StandbyWarning {
    private StandbyWarning() {}

    /**
     * Returns whether a notice is that warning. The routine decides, because triggers and vacuum use the same SQLSTATE
     * and the message is localised. To be safe, any warning with SQLSTATE 01000 matches if its routine is unknown.
     *
     * @param routine the function in the server's source code that raised the notice, if the driver exposes it
     */
    public static boolean matches(@Nullable String sqlState, @Nullable String routine) {
        return "01000".equals(sqlState) && (routine == null || routine.equals("SyncRepWaitForLSN"));
    }
}
