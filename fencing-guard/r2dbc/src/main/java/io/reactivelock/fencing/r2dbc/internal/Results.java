package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Readable;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.sql.internal.ForeignTransactionException;
import java.util.Objects;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Helpers that read a reply to its end, because an auto-commit statement is committed only then. */
public final class Results {
    /** The warning for a BEGIN inside an open transaction, where it has no effect. */
    private static final String ALREADY_OPEN = "25001";

    private Results() {}

    /** Creates the statement of a call and binds its parameters. */
    public static Statement statement(Connection connection, FenceCall call) {
        return bind(connection.createStatement(unprepared(call.sql())), call);
    }

    /**
     * Marks the call of a procedure as plain text. r2dbc-mariadb would prepare it on the server, where the statements
     * of a busy guard pile up until the limit of the whole server is reached. (G7)
     */
    static String unprepared(String sql) {
        return sql.startsWith("CALL ") ? "/*text*/ " + sql : sql;
    }

    /** Binds the parameters of a call after the user's parameters. */
    public static Statement bind(Statement statement, FenceCall call) {
        int index = call.first();
        for (Object parameter : call.parameters()) {
            statement.bind(index++, parameter);
        }
        return statement;
    }

    /** Reads the reply to its end even after a cancel, because the driver leaks the buffers of undelivered rows. */
    public static <T> Mono<T> toTheEnd(Mono<T> statement) {
        return Mono.defer(statement::cache);
    }

    public static Mono<Void> done(Statement statement) {
        return Flux.from(statement.execute()).flatMap(Result::getRowsUpdated).then();
    }

    /** Runs a BEGIN, and fails if a transaction was already open. The driver's own method would hide that warning. */
    public static Mono<Void> begun(Statement statement) {
        return Flux.from(statement.execute())
                .concatMap(result -> result.flatMap(Results::begun))
                .then();
    }

    private static Publisher<Void> begun(Result.Segment segment) {
        if (!(segment instanceof Result.Message message)) {
            return Mono.empty();
        }
        if (ALREADY_OPEN.equals(message.sqlState())) {
            return Mono.error(new ForeignTransactionException());
        }
        return CommitReply.isNotice(message) ? Mono.empty() : Mono.error(message.exception());
    }

    public static <T> Mono<T> only(Statement statement, Class<T> type) {
        return Flux.from(statement.execute())
                .concatMap(result -> result.map(row -> value(row, type)))
                .single();
    }

    /** Runs an auto-commit statement, or two statements that end with COMMIT, and checks the reply for warnings. */
    public static Mono<Void> committed(String what, Statement statement) {
        return read(new CommitReply(what), statement).then();
    }

    /**
     * Runs an auto-commit statement, and reads the number of rows written from its only row or from the update count.
     */
    public static Mono<CommitReply> written(String what, Statement statement) {
        CommitReply reply = new CommitReply(what);
        return read(reply, statement).last(reply);
    }

    private static Flux<CommitReply> read(CommitReply reply, Statement statement) {
        return Flux.from(statement.execute()).concatMap(reply::read);
    }

    private static <T> T value(Readable row, Class<T> type) {
        return Objects.requireNonNull(row.get(0, type));
    }
}
