package io.reactivelock.generated.statements;

import static io.reactivelock.generated.Patience.await;

import io.reactivelock.FencingToken;
import io.reactivelock.generated.Patience;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.Tuple;

final class VertxWriter implements Writer {
    private final Pool pool;
    private final VertxFencingGuard guard;

    VertxWriter(Pool pool) {
        this.pool = pool;
        this.guard = VertxFencingGuard.create(pool, Patience.OPTIONS);
    }

    @Override
    public void prepare(FencingToken token) {
        await("the schema", guard.createSchema().compose(done -> guard.advance(RESOURCE, token)));
    }

    @Override
    public long unguarded(Sql sql) {
        return await("the statement", pool.preparedQuery(sql.text()).execute(Tuple.from(sql.values())))
                .rowCount();
    }

    @Override
    public long update(FencingToken token, Sql sql) {
        return await("the update", guard.update(RESOURCE, token, sql.text(), Tuple.from(sql.values())));
    }

    @Override
    public void close() {
        await("the end of the pool", pool.close());
    }
}
