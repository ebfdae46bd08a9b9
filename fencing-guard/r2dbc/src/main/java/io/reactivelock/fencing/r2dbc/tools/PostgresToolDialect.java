package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.fencing.internal.session.Sql;
import java.util.Collection;
import reactor.core.publisher.Mono;

/** The PostgreSQL specifics of {@link RowLock} and {@link TransactionLock}. Thread-safe. */
record PostgresToolDialect(FencedLeases<Connection> leases) implements ToolDialect {
    /** Saves {@code lock_timeout} in a custom setting, and overrides it within the transaction. */
    private static final String SET_TIMEOUT = """
            SELECT pg_catalog.set_config('fencing_guard.lock_timeout', pg_catalog.current_setting('lock_timeout'), true);
            SELECT pg_catalog.set_config('lock_timeout', '%d', true)""";

    private static final String RESTORE_TIMEOUT =
            "SELECT pg_catalog.set_config('lock_timeout', pg_catalog.current_setting('fencing_guard.lock_timeout'), true)";

    @Override
    public <T> Mono<T> lockRows(Connection connection, String description, Mono<T> select) {
        return Mono.defer(() -> {
                    MonitoredSession<?> session = leases.runner().join(connection, description);
                    // The statements are pipelined, and an error in one cancels the others.
                    return Mono.zip(
                            session.send(SET_TIMEOUT.formatted(lockTimeoutMillis())),
                            session.limit(select),
                            session.send(RESTORE_TIMEOUT));
                })
                .map(replies -> replies.getT2())
                .onErrorMap(e -> leases.runner().explain(description, e));
    }

    @Override
    public NameLock nameLock(Collection<String> names) {
        AdvisoryLockSql locks = AdvisoryLockSql.of(names);
        return new NameLock(locks.description(), locks.keys(), (connection, mode) -> {
            Sql sql = Sql.of(mode.waits() ? locks.waiting(lockTimeoutMillis()) : locks.trying());
            return leases.runner()
                    .inCallerTransaction(
                            connection,
                            locks.description(),
                            session -> session.row(sql).map(reply -> Boolean.valueOf(reply.text())));
        });
    }

    @Override
    public Mono<Void> createLockTable() {
        return Mono.empty();
    }

    private long lockTimeoutMillis() {
        return leases.runner().options().lockTimeout().toMillis();
    }
}
