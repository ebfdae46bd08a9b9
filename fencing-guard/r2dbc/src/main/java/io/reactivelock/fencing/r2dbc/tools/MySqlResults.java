package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Readable;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.reactivelock.fencing.r2dbc.internal.Results;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The tools' statements on MySQL. Each reply is read to its end, because a cancel can break r2dbc-mariadb's session.
 */
final class MySqlResults {
    /** Keeps r2dbc-mariadb from preparing the statement, which takes a round trip and lets later ones overtake it. */
    private static final String TEXT = "/*text*/";

    private MySqlResults() {}

    /** Runs a statement, and emits the number of rows that it matched. */
    static Mono<Long> count(Connection connection, String sql, Object... parameters) {
        return Results.toTheEnd(results(connection, sql, parameters)
                .concatMap(Result::getRowsUpdated)
                .reduce(0L, Long::sum));
    }

    static Mono<List<Long>> numbers(Connection connection, String sql) {
        return rows(connection, row -> Objects.requireNonNull(row.get(0, Long.class)), sql);
    }

    static <T> Mono<List<T>> rows(Connection connection, Function<Readable, T> read, String sql, Object... parameters) {
        return Results.toTheEnd(results(connection, sql, parameters)
                .concatMap(result -> result.map(read))
                .collectList());
    }

    private static Flux<Result> results(Connection connection, String sql, Object... parameters) {
        return Flux.<Result>defer(() -> {
            Statement statement = connection.createStatement(TEXT + sql);
            for (int i = 0; i < parameters.length; i++) {
                statement.bind(i, parameters[i]);
            }
            return Flux.<Result>from(statement.execute());
        });
    }
}
