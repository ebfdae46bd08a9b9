package io.reactivelock.demo;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryOptions;
import io.r2dbc.spi.Option;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.mysql.MySqlFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** A pool of connections to the stock database: the demo's schema in PostgreSQL, or a database in MySQL or MariaDB. */
final class DemoDatabase {
    private static final int CONNECTIONS = 8;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    private final ConnectionPool pool;
    private final boolean postgres;

    private DemoDatabase(ConnectionPool pool, boolean postgres) {
        this.pool = pool;
        this.postgres = postgres;
    }

    /** Opens the pool. MySQL and MariaDB need no schema, because the demo always starts these servers itself. */
    static DemoDatabase open(String url, String schema) {
        boolean postgres = !url.startsWith("r2dbc:mariadb:");
        ConnectionFactoryOptions.Builder options = ConnectionFactoryOptions.parse(url)
                .mutate()
                .option(ConnectionFactoryOptions.CONNECT_TIMEOUT, CONNECT_TIMEOUT);
        if (postgres) {
            options.option(Option.valueOf("schema"), schema);
        }
        ConnectionPoolConfiguration pool = ConnectionPoolConfiguration.builder(ConnectionFactories.get(options.build()))
                .initialSize(0)
                .maxSize(CONNECTIONS)
                .maxAcquireTime(TIMEOUT)
                .build();
        return new DemoDatabase(new ConnectionPool(pool), postgres);
    }

    boolean isPostgres() {
        return postgres;
    }

    LockBackend locks() {
        return postgres ? PostgresLockBackend.create(pool) : MySqlLockBackend.create(pool);
    }

    R2dbcFencingGuard guard(FencingGuardOptions options) {
        return postgres ? R2dbcFencingGuard.create(pool, options) : MySqlFencingGuard.create(pool, options);
    }

    /** Creates the schemas of the guard and the locks. */
    Mono<Void> createSchemas() {
        return guard(FencingGuardOptions.defaults())
                .createSchema()
                .then(
                        postgres
                                ? PostgresLockBackend.create(pool).createSchema()
                                : MySqlLockBackend.create(pool).createSchema());
    }

    ConnectionFactory connections() {
        return pool;
    }

    /**
     * Runs work on a pooled connection. A cancellation does not reach the work, because it could race with the pool's
     * delivery of the connection and leak it.
     */
    <T> Mono<T> use(Function<Connection, Mono<T>> work) {
        return Mono.fromFuture(
                () -> Mono.usingWhen(pool.create(), work, Connection::close).toFuture(), true);
    }

    Mono<Void> close() {
        return pool.close();
    }
}
