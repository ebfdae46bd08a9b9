package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.postgresql.FenceErrors.Stage;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A source of connections for one statement or one transaction. It always returns them. */
public final class Connections {
    private final ReplyTimeouts timeouts;
    private final CleanConnections connections;

    public Connections(ConnectionFactory factory, FencingGuardOptions options) {
        this.timeouts = new ReplyTimeouts(options.replyTimeout());
        this.connections = new CleanConnections(factory, options, timeouts, R2dbcErrors.ERRORS::ofConnecting);
    }

    /** Bounds the wait for the reply to a statement on any connection, including the caller's. */
    public <T> Mono<T> reply(Mono<T> statement) {
        return timeouts.limit(statement);
    }

    /** Runs a read-only statement of the guard. A lost reply is transient, because the statement changes nothing. */
    public <T> Mono<T> ask(String what, Function<Connection, Mono<T>> statement) {
        return use(
                what,
                session ->
                        session.inAutoCommit(statement).onErrorMap(e -> R2dbcErrors.ERRORS.own(what, Stage.OPEN, e)));
    }

    /** Runs one auto-commit statement. */
    public <T> Mono<T> inOneStatement(String what, Function<Connection, Mono<T>> statement) {
        return use(
                what,
                session -> session.inAutoCommit(statement)
                        .onErrorMap(e -> R2dbcErrors.ERRORS.ofUser(what, Stage.COMMIT, e)));
    }

    /**
     * Runs auto-commit statements in sequence on one connection. Each emits the next step, or completes empty to stop.
     * A cancel takes effect after the running statement.
     */
    public <S> Mono<Void> inStatements(String what, S first, BiFunction<Connection, S, Mono<S>> statement) {
        return use(
                what,
                session -> Mono.just(first)
                        .expand(step -> session.borrowed()
                                .unlessCancelled(Mono.just(step))
                                .flatMap(next -> session.inAutoCommit(connection -> statement.apply(connection, next))))
                        .then()
                        .onErrorMap(e -> R2dbcErrors.ERRORS.own(what, Stage.COMMIT, e)));
    }

    /** Begins a transaction, runs the work if the form's opening emits true, and commits. */
    public <T> Mono<T> inTransaction(
            TransactionForm form, Function<? super Connection, ? extends Publisher<? extends T>> work) {
        return use(form.what(), session -> {
            Flux<T> values = Flux.defer(() -> ofWork(session.connection(), work));
            // the work runs to completion, because a cancel after its first value would skip its remaining statements
            return session.inTransaction(form, values.reduce((first, later) -> first));
        });
    }

    /**
     * Calls the work and turns anything it throws into an error signal, so that the transaction rolls back. Reactor
     * would rethrow an {@code Error} and leave the transaction open. {@code hide()} keeps operators from unwrapping the
     * signal and throwing it again.
     */
    public static <T> Flux<T> ofWork(
            Connection connection, Function<? super Connection, ? extends Publisher<? extends T>> work) {
        try {
            return Flux.from(work.apply(connection));
        } catch (Throwable e) {
            return Flux.<T>error(e).hide();
        }
    }

    private <T> Mono<T> use(String what, Function<PostgresSession, Mono<T>> body) {
        return connections.lend(what, borrowed -> {
            PostgresSession session = new PostgresSession(borrowed, timeouts);
            return body.apply(session).onErrorResume(R2dbcErrors.ERRORS::isReadOnly, session::rejected);
        });
    }
}
