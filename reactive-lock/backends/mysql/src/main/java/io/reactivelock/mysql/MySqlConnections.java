package io.reactivelock.mysql;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.sql.internal.BackendConnections;
import io.reactivelock.sql.internal.MySqlFailure;
import java.time.Duration;
import reactor.core.publisher.Mono;

/** The application's pool and one dedicated connection, with the errors of MySQL. */
final class MySqlConnections extends BackendConnections {
    MySqlConnections(ConnectionFactory pool, ConnectionFactory direct, Duration replyTimeout) {
        super(pool, direct, replyTimeout, e -> MySqlFailure.of(e).endsConnection());
    }

    /** Sends a call on the pool, and emits its first row. A reply without a row has an unknown outcome. */
    <T> Mono<T> onlyRow(MySqlCall<T> call) {
        return onPool(call)
                .flatMap(rows -> rows.isEmpty() ? Mono.error(MySqlErrors.noRow(call.what())) : Mono.just(rows.get(0)));
    }

    @Override
    protected Throwable translate(String what, Throwable error) {
        return MySqlErrors.of(what, error, replyTimeout());
    }
}
