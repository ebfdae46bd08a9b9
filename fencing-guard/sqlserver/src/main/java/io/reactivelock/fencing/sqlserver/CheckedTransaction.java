package io.reactivelock.fencing.sqlserver;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Row;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.sql.internal.SqlServerConnections;
import io.reactivelock.sql.internal.SqlServerFailure;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A write that commits only the transaction in which the fence was checked (E1).
 *
 * <p>After a deadlock, SQL Server rolls back and keeps the session usable. Work that catches the error would continue
 * in auto-commit mode, without the fence's row lock. In implicit mode, its statements open another transaction instead,
 * which the commit recognises by its id and rolls back. The batches have no parameters, because {@code sp_executesql}
 * would undo their settings.
 */
final class CheckedTransaction {
    private static final long NO_LOCK_TIMEOUT = -1;

    private final SqlServerConnections connections;
    private final Connection connection;
    private final String resource;

    CheckedTransaction(SqlServerConnections connections, Connection connection, String resource) {
        this.connections = connections;
        this.connection = connection;
        this.resource = resource;
    }

    /** Runs the check, which emits the transaction's id or fails, and then the work. */
    <T> Mono<T> run(Duration lockTimeout, Mono<Long> check, Mono<T> work) {
        return batch(FenceStatements.open(lockTimeout.toMillis()))
                .defaultIfEmpty(NO_LOCK_TIMEOUT)
                .flatMap(previous -> check.zipWhen(transaction -> work.singleOptional())
                        .onErrorResume(e -> !SqlServerFailure.endsConnection(e), e -> rollBack(previous, e))
                        .delayUntil(done -> commit(done.getT1(), previous)))
                .flatMap(done -> Mono.justOrEmpty(done.getT2()));
    }

    private Mono<Long> commit(long transaction, long previousTimeout) {
        return batch(FenceStatements.commit(transaction, previousTimeout))
                .onErrorMap(e -> unknown(
                        "the commit was not confirmed: " + e.getMessage()
                                + "; check the data before you repeat a write",
                        e))
                .switchIfEmpty(Mono.error(() -> unknown(
                        "the work left the transaction that passed the check, for example by catching a deadlock."
                                + " Nothing was written unless the work itself committed. Retry the whole write, not its statements",
                        null)));
    }

    private FencingGuardException unknown(String reason, @Nullable Throwable cause) {
        return new FencingGuardException(
                Kind.UNKNOWN, "write of '" + FencingGuardException.excerpt(resource) + "': " + reason, cause);
    }

    private <T> Mono<T> rollBack(long previousTimeout, Throwable failure) {
        return batch(FenceStatements.reset(previousTimeout))
                .doOnError(failure::addSuppressed)
                .onErrorComplete()
                .then(Mono.error(failure));
    }

    /** Runs a batch. A failure leaves the session's state unknown, so it closes the connection. */
    private Mono<Long> batch(String sql) {
        return connections
                .rows(connection, sql, statement -> statement, CheckedTransaction::number)
                .onErrorResume(e -> connections.abort(connection).then(Mono.error(e)))
                .flatMapIterable(rows -> rows)
                .next();
    }

    static long number(Row row) {
        return Objects.requireNonNull(row.get(0, Long.class));
    }
}
