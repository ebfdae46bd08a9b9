package io.reactivelock.jdbc;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.ConnectionMetadata;
import io.r2dbc.spi.Statement;
import io.r2dbc.spi.ValidationDepth;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.sql.internal.drivers.PoolRequest;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import reactor.core.publisher.Mono;
import reactor.pool.Pool;
import reactor.pool.PoolBuilder;
import reactor.pool.PoolShutdownException;
import reactor.pool.PooledRef;

/** The sessions for a backend's calls. They stay open between calls, so the application cannot use them up. */
final class SessionPool implements PoolRequest.Pool, Wrapped<ConnectionFactory> {
    static final int MOST = 64;

    private static final int BESIDE_POOL = 4;

    /** Well below the time after which firewalls drop an idle connection. */
    private static final Duration IDLE = Duration.ofMinutes(1);

    /** A login can take longer than a short reply timeout, and then serves a later call. */
    private static final Duration LOGIN = Duration.ofSeconds(10);

    private final Direct direct;
    private final Pool<BridgedJdbcConnection> pool;

    /** A pool of the application lends all sessions at the first call, for good: it may have none left later. */
    SessionPool(Source source, Database database, Duration replyTimeout, int size) {
        this.direct = new Direct(BridgedJdbcConnection.open(source, database, replyTimeout), database);
        this.pool = PoolBuilder.from(limited(direct.create(), replyTimeout))
                .sizeBetween(source.mayBePooled() ? size : 0, size)
                .idleResourceReuseMruOrder()
                .evictionPredicate((session, use) ->
                        session.isClosed() || (!source.mayBePooled() && use.idleTime() > IDLE.toMillis()))
                .destroyHandler(BridgedJdbcConnection::close)
                .buildPool();
    }

    /** Takes as little as possible from a pool of the application, whose size is unknown. */
    static int defaultSize(Source source) {
        return source.mayBePooled() ? 1 : BESIDE_POOL;
    }

    /** Frees the place of a login that hangs, as at a server that accepts the connection and stays silent. */
    private static Mono<BridgedJdbcConnection> limited(Mono<BridgedJdbcConnection> open, Duration replyTimeout) {
        return Mono.defer(() -> {
            Mono<BridgedJdbcConnection> attempt = open.cache();
            return attempt.timeout(replyTimeout.plus(LOGIN))
                    .doOnError(e -> attempt.flatMap(BridgedJdbcConnection::close)
                            .onErrorComplete()
                            .subscribe());
        });
    }

    @Override
    public Mono<Connection> create() {
        return pool.acquire()
                .<Connection>map(Lent::new)
                .onErrorMap(PoolShutdownException.class, e -> new RejectedExecutionException("the backend is closed"));
    }

    @Override
    public ConnectionFactoryMetadata getMetadata() {
        return direct.getMetadata();
    }

    /** Returns the factory of the dedicated connections. */
    @Override
    public ConnectionFactory unwrap() {
        return direct;
    }

    Mono<Void> close() {
        return pool.disposeLater();
    }

    private record Direct(Mono<BridgedJdbcConnection> create, Database database) implements ConnectionFactory {
        @Override
        public ConnectionFactoryMetadata getMetadata() {
            return database::name;
        }
    }

    private record Lent(PooledRef<BridgedJdbcConnection> loan)
            implements AutoCommitConnection, Wrapped<BridgedJdbcConnection> {
        @Override
        public BridgedJdbcConnection unwrap() {
            return loan.poolable();
        }

        @Override
        public Statement createStatement(String sql) {
            return unwrap().createStatement(sql);
        }

        @Override
        public ConnectionMetadata getMetadata() {
            return unwrap().getMetadata();
        }

        @Override
        public Mono<Boolean> validate(ValidationDepth depth) {
            return unwrap().validate(depth);
        }

        @Override
        public Mono<Void> close() {
            return loan.release();
        }
    }
}
