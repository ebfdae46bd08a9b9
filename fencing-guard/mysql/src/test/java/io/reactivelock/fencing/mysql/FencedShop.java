package io.reactivelock.fencing.mysql;

import static io.reactivelock.Waiting.PATIENCE;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import java.util.function.Consumer;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** An application with fenced R2DBC connections, for tests that wait for each statement. */
record FencedShop(ConnectionFactory bare, CheckedConnections checked, R2dbcFencingGuard guard) {
    static FencedShop of(String url) {
        ConnectionFactory bare = ConnectionFactories.get(url);
        return new FencedShop(
                bare,
                new CheckedConnections(bare, context -> null),
                MySqlFencingGuard.create(bare, FencingGuardOptions.defaults().replyTimeout(PATIENCE)));
    }

    void underLock(LockClient locks, LockRequest request, Consumer<Connection> program) {
        Mono<Object> work = Mono.usingWhen(
                checked.create(bare.create()),
                connection ->
                        Mono.fromRunnable(() -> program.accept(connection)).subscribeOn(Schedulers.boundedElastic()),
                Connection::close);
        guard.withLock(locks, request, lease -> work).block(PATIENCE);
    }

    static void run(Connection connection, String sql) {
        Flux.from(connection.createStatement(sql).execute())
                .concatMap(Result::getRowsUpdated)
                .blockLast(PATIENCE);
    }
}
