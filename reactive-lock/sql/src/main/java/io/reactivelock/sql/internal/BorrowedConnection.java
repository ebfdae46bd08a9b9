package io.reactivelock.sql.internal;

import io.r2dbc.spi.Connection;
import io.reactivelock.sql.internal.drivers.MySqlDrivers;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;
import reactor.util.context.Context;

/** An R2DBC connection from a {@link R2dbcConnectionTemplate}. */
public final class BorrowedConnection extends Borrowed {
    private final Connection connection;
    private final ReplyTimeouts timeouts;

    BorrowedConnection(Connection connection, ReplyTimeouts timeouts) {
        MySqlDrivers.repairQueue(connection);
        this.connection = connection;
        this.timeouts = timeouts;
    }

    public Connection connection() {
        return connection;
    }

    /** Returns the statements, or a {@link ForeignTransactionException} if a transaction is open at this moment. */
    public <T> Mono<T> unlessInTransaction(Mono<T> statements) {
        return connection.isAutoCommit() ? statements : Mono.error(foreignTransaction());
    }

    /**
     * Runs an auto-commit statement. The mode is checked afterwards too, because the driver only learns of a foreign
     * transaction from the server's reply.
     */
    public <T> Mono<T> inAutoCommit(Mono<T> statement) {
        return unlessInTransaction(statement)
                .materialize()
                .map(reply -> connection.isAutoCommit() ? reply : Signal.<T>error(foreignTransaction()))
                .dematerialize();
    }

    @Override
    protected void release(Context context, Runnable then) {
        PooledConnections.release(connection, isUnusable(), timeouts, context, then);
    }
}
