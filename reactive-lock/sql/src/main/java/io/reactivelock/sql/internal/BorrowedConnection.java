package io.reactivelock.sql.internal;

import io.r2dbc.spi.Connection;
import io.reactivelock.sql.internal.drivers.MySqlDrivers;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;
import reactor.util.context.Context;

/**
 * One checkout of an R2DBC connection from an {@link R2dbcConnectionTemplate}. The lock backends use it to keep their
 * statements out of a transaction that the previous borrower left open, where they would never be committed. One
 * subscription uses it sequentially.
 */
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

    /**
     * Returns the statements if the driver reports auto-commit now, rather than on subscription. Otherwise it marks the
     * connection as unusable, and the result fails with a {@link ForeignTransactionException}.
     */
    public <T> Mono<T> unlessInTransaction(Mono<T> statements) {
        return connection.isAutoCommit() ? statements : Mono.error(foreignTransaction());
    }

    /**
     * Runs a statement as {@link #unlessInTransaction} does, without turning auto-commit on. The mode is checked
     * afterwards too, because the driver only learns of a foreign transaction from the server's reply. If that check
     * fails, its error replaces the statement's result or error.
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
