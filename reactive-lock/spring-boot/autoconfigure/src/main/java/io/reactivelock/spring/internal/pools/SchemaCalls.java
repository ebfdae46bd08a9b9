package io.reactivelock.spring.internal.pools;

import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * The calls with which a JDBC or R2DBC guard sets its database up. They do nothing if there is no guard.
 *
 * @param enforce takes a table and the SQL expression for its resource
 */
public record SchemaCalls(Mono<Void> verify, Mono<Void> create, BiFunction<String, String, Mono<Void>> enforce) {
    public static SchemaCalls ofR2dbc(Mono<R2dbcFencingGuard> guard) {
        return new SchemaCalls(
                guard.flatMap(R2dbcFencingGuard::verifySchema),
                guard.flatMap(R2dbcFencingGuard::createSchema),
                (table, resource) -> guard.flatMap(found -> found.enforce(table, resource)));
    }

    public static SchemaCalls ofJdbc(Mono<JdbcFencingGuard> guard) {
        return new SchemaCalls(
                offload(guard, JdbcFencingGuard::verifySchema),
                offload(guard, JdbcFencingGuard::createSchema),
                (table, resource) -> offload(guard, found -> found.enforce(table, resource)));
    }

    private static Mono<Void> offload(Mono<JdbcFencingGuard> guard, Consumer<JdbcFencingGuard> call) {
        return guard.flatMap(found -> Mono.<Void>fromRunnable(() -> call.accept(found)))
                .subscribeOn(Schedulers.boundedElastic());
    }
}
