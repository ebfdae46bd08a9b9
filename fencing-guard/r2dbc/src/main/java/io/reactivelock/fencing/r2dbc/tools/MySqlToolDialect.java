package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.R2dbcTransientResourceException;
import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.fencing.internal.mysql.MySqlWaits;
import io.reactivelock.sql.internal.MySqlFailure;
import java.util.Collection;
import reactor.core.publisher.Mono;

/**
 * The MySQL and MariaDB specifics of {@link RowLock} and {@link TransactionLock}. It limits lock waits with a temporary
 * session setting, and locks names through the rows of a {@link SlotTableLock}. Thread-safe.
 */
record MySqlToolDialect(FencedLeases<Connection> leases) implements ToolDialect {
    @Override
    public <T> Mono<T> lockRows(Connection connection, String description, Mono<T> select) {
        return Mono.defer(() -> MySqlWaits.sequential(
                        leases.runner().join(connection, description),
                        leases.runner().options().lockTimeout(),
                        select))
                .onErrorMap(e -> isMappingError(e) ? e : leases.runner().explain(description, e));
    }

    /**
     * Returns whether this is the error of r2dbc-mariadb 1.4 for reading a column as the wrong type. It has no error
     * number, and would otherwise be translated as a lost connection.
     */
    private static boolean isMappingError(Throwable error) {
        return error instanceof R2dbcTransientResourceException && MySqlFailure.number(error) == 0;
    }

    @Override
    public NameLock nameLock(Collection<String> names) {
        return SlotTableLock.of(leases.runner(), names);
    }

    @Override
    public Mono<Void> createLockTable() {
        return SlotTableLock.createSchema(leases.runner());
    }
}
