package io.reactivelock.speed.fenced;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The table that {@link FencedWrite} updates. */
final class Accounts {
    private Accounts() {}

    /** Creates and fills the table, and advances the fence of each row. */
    static void create(String url) {
        ConnectionPool pool = pool(url);
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(pool);
        String fill = "INSERT INTO account SELECT id, 0 FROM generate_series(0, " + (WriteForm.ROWS - 1) + ") AS id";
        try {
            guard.createSchema()
                    .then(execute(pool, "CREATE TABLE account (id int PRIMARY KEY, amount bigint NOT NULL)"))
                    .then(execute(pool, fill))
                    .thenMany(Flux.range(0, WriteForm.ROWS)
                            .concatMap(row -> guard.advance(WriteForm.resource(row), WriteForm.TOKEN)))
                    .then(execute(pool, "VACUUM ANALYZE"))
                    .block();
        } finally {
            pool.close().block();
        }
    }

    static ConnectionPool pool(String url) {
        return new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(url))
                .initialSize(8)
                .maxSize(8)
                .build());
    }

    private static Mono<Void> execute(ConnectionPool pool, String sql) {
        return Mono.usingWhen(
                pool.create(),
                connection -> Mono.from(connection.createStatement(sql).execute())
                        .flatMap(result -> Mono.from(result.getRowsUpdated()))
                        .then(),
                Connection::close);
    }
}
