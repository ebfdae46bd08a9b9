package io.reactivelock.generated.programs;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Wrapped;
import io.reactivelock.Lease;
import java.util.function.Function;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.core.publisher.Mono;

/**
 * The statements of a {@code DatabaseClient}, which finds its connection in the subscriber's Context.
 *
 * @param sendsWithoutContext whether a step that has dropped the Context still writes, which only an enforced table
 *     stops. Otherwise that step fails, and all other steps of its program are judged.
 */
record SpringStatements(DatabaseClient client, boolean sendsWithoutContext) implements Statements {
    @Override
    public Mono<Void> text(String sql) {
        return client.sql(sql).then();
    }

    @Override
    public Mono<Void> write(Form form, Ledger.Write write) {
        return send(connection -> new R2dbcStatements(connection).write(form, write));
    }

    /** Outside a transaction, the connection is back in the pool before a second half could run. */
    @Override
    public Mono<Mono<Void>> split(Form form, Ledger.Write write) {
        return send(connection -> connection.isAutoCommit()
                ? Mono.just(write(form, write))
                : new R2dbcStatements(connection).split(form, write));
    }

    @Override
    public Mono<Void> call(ConnectionCall call) {
        return send(connection -> new R2dbcStatements(connection).call(call));
    }

    /** Keeps the Context: a cache without subscribers has none, and Spring then closes the transaction's connection. */
    private <T> Mono<T> send(Function<Connection, Mono<T>> request) {
        return Mono.deferContextual(
                context -> sendsWithoutContext || Lease.current(context).isPresent()
                        ? client.inConnection(connection -> returning(connection, request))
                                .contextWrite(context)
                        : Mono.error(new IllegalStateException("the step has dropped the Context")));
    }

    /** Spring never returns a connection of an ended transaction's Context, and the guard takes seconds to do so. */
    private static <T> Mono<T> returning(Connection lent, Function<Connection, Mono<T>> request) {
        Connection borrowed = (Connection) ((Wrapped<?>) lent).unwrap();
        return lent.isAutoCommit()
                ? Mono.usingWhen(Mono.just(lent), request, done -> borrowed.close())
                : request.apply(lent);
    }
}
