package io.reactivelock.speed.compare;

import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.Tuple;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The calls that {@link WriteComparison} times. Each version of the library loads this class for itself. */
public final class GuardedWrites {
    private static final String RESOURCE = "counter";

    private GuardedWrites() {}

    /**
     * Creates the guard's schema, and returns the calls by name. Each runs a given number of writes in sequence.
     *
     * @param sql a statement whose only parameter takes the value 1
     */
    public static Map<String, IntConsumer> open(ConnectionFactory factory, Pool pool, Context loop, String sql) {
        FencingToken token = new FencingToken(5, new Holder(1, 1));
        R2dbcFencingGuard r2dbc = R2dbcFencingGuard.create(factory);
        VertxFencingGuard vertx = VertxFencingGuard.create(pool);
        r2dbc.createSchema().then(r2dbc.advance(RESOURCE, token)).block();
        return new TreeMap<>(Map.of(
                "R2DBC `update`",
                repeated(() -> r2dbc.update(RESOURCE, token, sql, statement -> statement.bind(0, 1))),
                "R2DBC `write`",
                repeated(() -> r2dbc.write(
                        RESOURCE,
                        token,
                        connection -> Flux.from(connection
                                        .createStatement(sql)
                                        .bind(0, 1)
                                        .execute())
                                .concatMap(Result::getRowsUpdated)
                                .last())),
                "Vert.x `update`",
                repeated(loop, () -> vertx.update(RESOURCE, token, sql, Tuple.of(1))),
                "Vert.x `write`",
                repeated(
                        loop,
                        () -> vertx.write(
                                RESOURCE,
                                token,
                                connection -> connection.preparedQuery(sql).execute(Tuple.of(1))))));
    }

    private static IntConsumer repeated(Supplier<Mono<?>> call) {
        return count -> Flux.range(0, count).concatMap(each -> call.get()).blockLast();
    }

    private static IntConsumer repeated(Context loop, Supplier<Future<?>> call) {
        return count -> {
            CompletableFuture<Void> done = new CompletableFuture<>();
            loop.runOnContext(start -> step(count, call, done));
            done.join();
        };
    }

    private static void step(int left, Supplier<Future<?>> call, CompletableFuture<Void> done) {
        if (left == 0) {
            done.complete(null);
        } else {
            call.get().onSuccess(written -> step(left - 1, call, done)).onFailure(done::completeExceptionally);
        }
    }
}
