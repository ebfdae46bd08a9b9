package io.reactivelock.generated.statements;

import static io.reactivelock.generated.Patience.await;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.generated.Patience;
import reactor.core.publisher.Flux;

final class R2dbcWriter implements Writer {
    private final ConnectionPool pool;
    private final R2dbcFencingGuard guard;

    R2dbcWriter(ConnectionPool pool) {
        this.pool = pool;
        this.guard = R2dbcFencingGuard.create(pool, Patience.OPTIONS);
    }

    @Override
    public void prepare(FencingToken token) {
        await("the schema", guard.createSchema().then(guard.advance(RESOURCE, token)));
    }

    @Override
    public long unguarded(Sql sql) {
        Flux<Long> counts = Flux.usingWhen(
                pool.create(),
                connection -> Flux.from(bind(connection.createStatement(sql.text()), sql)
                                .execute())
                        .concatMap(Result::getRowsUpdated),
                Connection::close);
        return await("the statement", counts.reduce(0L, Long::sum));
    }

    @Override
    public long update(FencingToken token, Sql sql) {
        return await("the update", guard.update(RESOURCE, token, sql.text(), statement -> bind(statement, sql)));
    }

    private static Statement bind(Statement statement, Sql sql) {
        for (int index = 0; index < sql.values().size(); index++) {
            statement.bind(index, sql.values().get(index));
        }
        return statement;
    }

    @Override
    public void close() {
        await("the end of the pool", pool.disposeLater());
    }
}
