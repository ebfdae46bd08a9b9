package io.reactivelock.generated.conformance;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.Result;
import io.reactivelock.conformance.Address;
import io.reactivelock.conformance.Call;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.Session;
import io.reactivelock.conformance.Write;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/** The work of the entry points that use R2DBC. */
record ReactorSession(
        Connections connections,
        Function<String, Mono<?>> updates,
        Function<Write, Mono<Void>> calls,
        ContextView context)
        implements Session<Mono<Void>> {
    private static final String CALLER = "caller";

    /** Runs an action on the work's connection. */
    @FunctionalInterface
    interface Connections {
        Mono<Void> use(Function<Connection, Mono<Void>> action);
    }

    static ConnectionPool pool(Address database) {
        return new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(database.r2dbcUrl()))
                .initialSize(0)
                .maxSize(Environment.POOL_SIZE)
                .build());
    }

    static Call start(Mono<Void> call) {
        CompletableFuture<Void> result =
                call.contextWrite(Context.of(CALLER, true)).toFuture();
        return new Call(result, () -> result.cancel(true));
    }

    static Mono<Void> work(Write write, Connections connections, Function<Write, Mono<Void>> calls) {
        Function<String, Mono<?>> updates = sql -> connections.use(
                connection -> Flux.from(connection.createStatement(sql).execute())
                        .concatMap(Result::getRowsUpdated)
                        .then());
        return work(write, connections, updates, calls);
    }

    static Mono<Void> work(
            Write write,
            Connections connections,
            Function<String, Mono<?>> updates,
            Function<Write, Mono<Void>> calls) {
        return Mono.deferContextual(
                context -> new ReactorSession(connections, updates, calls, context).run(write.steps()));
    }

    @Override
    public Mono<Void> then(Mono<Void> first, Supplier<Mono<Void>> second) {
        return first.then(Mono.defer(second));
    }

    @Override
    public Mono<Void> execute(String sql) {
        return updates.apply(sql).then();
    }

    @Override
    public Mono<Void> query(String sql, LongConsumer number) {
        return connections.use(connection -> Flux.from(
                        connection.createStatement(sql).execute())
                .concatMap(result -> result.map(row -> ((Number) row.get(0)).longValue()))
                .doOnNext(number::accept)
                .then());
    }

    @Override
    public Mono<Void> await(CompletableFuture<?> future) {
        return Mono.fromFuture(future).then();
    }

    @Override
    public Mono<Void> call(Write nested) {
        return calls.apply(nested);
    }

    @Override
    public CompletableFuture<?> callAfter(CompletableFuture<?> signal, Write later) {
        return then(await(signal), () -> call(later)).contextWrite(context).toFuture();
    }

    @Override
    public CompletableFuture<?> executeAfter(CompletableFuture<?> signal, String sql) {
        return then(await(signal), () -> execute(sql)).contextWrite(context).toFuture();
    }

    @Override
    public boolean isInCallersContext() {
        return context.hasKey(CALLER);
    }
}
