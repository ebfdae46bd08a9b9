package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.postgresql.FenceErrors;
import io.reactivelock.sql.internal.BorrowedConnection;
import io.reactivelock.sql.internal.ConnectionLender;
import io.reactivelock.sql.internal.ForeignTransactionException;
import io.reactivelock.sql.internal.NoConnectionException;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.util.function.BiFunction;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** A lender that replaces connections which arrive with an open transaction. (E5) */
final class CleanConnections {
    /**
     * The number of connections with an open transaction that a call discards before it fails. It equals the default
     * size of a pool.
     */
    private static final int OTHERS = 10;

    private final FencingGuardOptions options;
    private final ConnectionLender lender;
    private final BiFunction<String, Throwable, FencingException> ofConnecting;

    CleanConnections(
            ConnectionFactory factory,
            FencingGuardOptions options,
            ReplyTimeouts timeouts,
            BiFunction<String, Throwable, FencingException> ofConnecting) {
        this.options = options;
        this.lender = new ConnectionLender(factory, timeouts, timeouts);
        this.ofConnecting = ofConnecting;
    }

    <T> Mono<T> lend(String what, Function<BorrowedConnection, Mono<T>> body) {
        return onCleanConnection(what, lender.lend(body), OTHERS);
    }

    /** Repeats the attempt after the lender has discarded a connection that arrived with an open transaction. */
    private <T> Mono<T> onCleanConnection(String what, Mono<T> attempt, int others) {
        return attempt.onErrorResume(e -> e instanceof ForeignTransactionException && others > 0
                ? onCleanConnection(what, attempt, others - 1)
                : Mono.<T>error(translate(what, e)).hide());
    }

    private Throwable translate(String what, Throwable error) {
        if (error instanceof NoConnectionException) {
            Throwable cause = error.getCause();
            return cause == null ? FenceErrors.noConnection(what, options) : ofConnecting.apply(what, cause);
        }
        return error instanceof ForeignTransactionException ? FenceErrors.transactionOpen(what) : error;
    }
}
