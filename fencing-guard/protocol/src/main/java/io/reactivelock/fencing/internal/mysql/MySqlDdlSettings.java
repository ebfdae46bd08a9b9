package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.call.MonitoredSession;
import reactor.core.publisher.Mono;

/**
 * Saves and restores {@code sql_mode} and the lock timeouts around the guard's DDL and trigger probes, so that a pooled
 * connection goes back unchanged. A rollback would not restore them. Stateless. (G10)
 */
final class MySqlDdlSettings {
    private static final String SAVE = "SET @fencing_guard_ddl_mode = @@session.sql_mode,"
            + " @fencing_guard_ddl_tables = @@session.lock_wait_timeout,"
            + " @fencing_guard_ddl_rows = @@session.innodb_lock_wait_timeout";

    private static final String RESTORE = "SET @@session.sql_mode = @fencing_guard_ddl_mode,"
            + " @@session.lock_wait_timeout = CAST(@fencing_guard_ddl_tables AS UNSIGNED),"
            + " @@session.innodb_lock_wait_timeout = CAST(@fencing_guard_ddl_rows AS UNSIGNED),"
            + " @fencing_guard_ddl_mode = NULL, @fencing_guard_ddl_tables = NULL, @fencing_guard_ddl_rows = NULL";

    private MySqlDdlSettings() {}

    /**
     * Runs statements that may change these settings, and restores them after success or failure. A cancel or a failed
     * restore marks the connection for eviction instead. Calls must not be nested.
     */
    static <T> Mono<T> restoring(MonitoredSession<?> session, Mono<T> statements) {

        return session.send(SAVE)
                .then(MySqlDialect.thenRestore(session, statements, RESTORE))
                .doOnCancel(session::markUnusable);
    }
}
