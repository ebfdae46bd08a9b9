package io.reactivelock.sql.internal;

import org.jspecify.annotations.Nullable;

/** PostgreSQL's warning that a commit has stopped waiting for its synchronous standby. (E10) */
public final class StandbyWarning {
    private StandbyWarning() {}

    /**
     * The server's routine identifies the warning, because triggers and vacuum share its SQLSTATE and the text is
     * localised. A warning without a routine counts, to be safe.
     */
    public static boolean matches(@Nullable String state, @Nullable String routine) {
        return "01000".equals(state) && (routine == null || routine.equals("SyncRepWaitForLSN"));
    }
}
