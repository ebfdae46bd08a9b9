package io.reactivelock.sql.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** A {@link ConnectionTemplate} of R2DBC connections. */
final class R2dbcConnectionTemplate extends ConnectionTemplate<BorrowedConnection> {
    private final ReplyTimeouts replies;

    /**
     * @param connecting limits the wait for a connection, which then fails with a {@link NoConnectionException}
     * @param replies limits the requests that close a connection
     */
    R2dbcConnectionTemplate(ConnectionFactory pool, ReplyTimeouts connecting, ReplyTimeouts replies) {
        super(
                // Mono.from would cancel a Flux at its first value, and r2dbc-pool would take the connection back.
                Mono.<Connection>defer(() -> Mono.fromDirect(pool.create()))
                        .map(connection -> new BorrowedConnection(connection, replies)),
                connecting);
        this.replies = replies;
    }

    /**
     * Lends a connection with one deadline for the wait, and another for the work. Work that misses its deadline loses
     * its connection, and the call fails with a {@code TimeoutException}.
     *
     * @param interrupt ends the statement of that connection on the server; must not fail
     */
    <T> Mono<T> lendWithDeadline(
            Function<BorrowedConnection, Mono<T>> work, Function<Connection, Mono<Void>> interrupt) {
        return lendWithDeadline(work, silent -> Mono.empty(), interrupt);
    }

    /**
     * @param examine looks at the connection before it is closed; must be brief, and must not fail
     */
    <T> Mono<T> lendWithDeadline(
            Function<BorrowedConnection, Mono<T>> work,
            Function<Connection, Mono<Void>> examine,
            Function<Connection, Mono<Void>> interrupt) {
        return withConnection(
                work,
                silent -> examine.apply(silent.connection())
                        .then(PooledConnections.abort(silent.connection(), replies))
                        .then(Mono.defer(() -> interrupt.apply(silent.connection()))));
    }
}
