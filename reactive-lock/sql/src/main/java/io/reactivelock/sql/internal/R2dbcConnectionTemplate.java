package io.reactivelock.sql.internal;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.sql.internal.drivers.PoolRequest;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/**
 * A {@link ConnectionTemplate} that borrows from an R2DBC {@code ConnectionFactory}, and can abort the connection of
 * work that takes too long. {@link BackendConnections} and {@link SqlServerConnections} use it. Thread-safe.
 */
final class R2dbcConnectionTemplate extends ConnectionTemplate<BorrowedConnection> {
    private final ReplyTimeouts closeTimeouts;

    /**
     * Creates a template that borrows from {@code pool}.
     *
     * @param acquireTimeouts limits the wait for a connection, and separately the work of {@code withDeadline}
     * @param closeTimeouts limits the wait for a connection to close
     */
    R2dbcConnectionTemplate(ConnectionFactory pool, ReplyTimeouts acquireTimeouts, ReplyTimeouts closeTimeouts) {
        super(
                PoolRequest.to(pool).map(connection -> new BorrowedConnection(connection, closeTimeouts)),
                acquireTimeouts);
        this.closeTimeouts = closeTimeouts;
    }

    /**
     * Runs work on a borrowed connection. The work gets a full period of {@code acquireTimeouts}, however long it has
     * waited for the connection. If it takes longer, its connection is aborted and the call fails with a
     * {@code TimeoutException}.
     */
    <T> Mono<T> withDeadline(Function<BorrowedConnection, Mono<T>> work) {
        return withConnection(work, timedOut -> PooledConnections.abort(timedOut.connection(), closeTimeouts));
    }
}
