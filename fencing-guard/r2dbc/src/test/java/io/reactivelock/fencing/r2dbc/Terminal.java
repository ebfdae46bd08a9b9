package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcNonTransientResourceException;
import io.r2dbc.spi.Result;
import io.reactivelock.sql.internal.drivers.PostgresDrivers;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A PostgreSQL session that replies to each text with one word: the SQLSTATE of its error, the last value, {@link #OK}
 * if there is none, or {@link #ENDED}.
 */
final class Terminal {
    static final String OK = "ok";
    static final String ENDED = "ended";

    private final Connection connection;
    private final List<String> notices = new CopyOnWriteArrayList<>();
    private final String pid;
    private volatile String error = "";

    Terminal(ConnectionFactory factory) {
        connection = Objects.requireNonNull(Mono.from(factory.create()).block(PATIENCE));
        pid = ask("SELECT pg_catalog.pg_backend_pid()");
    }

    /** Sends the statements as one text. */
    String ask(String... statements) {
        return Objects.requireNonNull(start(statements).block(PATIENCE));
    }

    /** Sends the statements as one text, without waiting for the reply. */
    Mono<String> start(String... statements) {
        return Mono.fromFuture(Flux.defer(() -> connection
                        .createStatement(String.join("; ", statements))
                        .execute())
                .concatMap(result -> result.flatMap(this::word))
                .last(OK)
                .onErrorReturn(R2dbcNonTransientResourceException.class, ENDED)
                .toFuture());
    }

    private Mono<String> word(Result.Segment segment) {
        if (segment instanceof Result.RowSegment row) {
            return Mono.just(String.valueOf(row.row().get(0))).filter(value -> !value.isEmpty());
        }
        if (!(segment instanceof Result.Message message)) {
            return Mono.empty();
        }
        String state = String.valueOf(message.sqlState());
        if (!PostgresDrivers.isError(message)) {
            notices.add(state + " " + message.message());
            return Mono.empty();
        }
        error = message.message();
        return Mono.just(state.equals("57P01") ? ENDED : state);
    }

    String pid() {
        return pid;
    }

    /** Returns the SQLSTATE and the text of each notice or warning so far. */
    List<String> notices() {
        return notices;
    }

    /** Returns the text of the last error. */
    String error() {
        return error;
    }

    void close() {
        Database.close(connection);
    }
}
