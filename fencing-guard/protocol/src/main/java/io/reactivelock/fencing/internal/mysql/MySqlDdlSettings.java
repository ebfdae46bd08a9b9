package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.MonitoredSession;
import reactor.core.publisher.Mono;

/** The settings of a session that the guard changes for its DDL and its probes. No rollback restores them. (G10) */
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
     * Runs statements that may change the mode and the lock timeouts, and then restores the session. A session that
     * cannot be restored is given up, which does not change the outcome. Calls must not be nested.
     */
    static <T> Mono<T> restoring(MonitoredSession<?> link, Mono<T> statements) {
        Mono<?> restore = Mono.defer(() -> link.isUnusable() ? Mono.empty() : link.send(RESTORE))
                .doOnError(e -> link.markUnusable())
                .onErrorComplete();
        return link.send(SAVE)
                .then(statements.materialize().delayUntil(end -> restore).<T>dematerialize())
                .doOnCancel(link::markUnusable);
    }
}
