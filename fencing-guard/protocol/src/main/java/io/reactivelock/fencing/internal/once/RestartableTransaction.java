package io.reactivelock.fencing.internal.once;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.call.Dialect;
import io.reactivelock.fencing.internal.call.GuardTransaction;
import io.reactivelock.fencing.internal.call.Isolation;
import io.reactivelock.fencing.internal.fence.Operations;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Lets a request handler restart the transaction of {@link SqlOnce#serve} at another isolation level, or after a failed
 * {@code @Transactional} method. That transaction has already stored its operation id when such a method begins.
 * Spring's idempotency filter calls it from the handler's threads, one call at a time.
 */
public final class RestartableTransaction {
    private final GuardTransaction<?> transaction;
    private final Operations.Operation id;
    private final Dialect dialect;
    private volatile @Nullable Throwable failure;

    RestartableTransaction(GuardTransaction<?> transaction, Operations.Operation id, Dialect dialect) {
        this.transaction = transaction;
        this.id = id;
        this.dialect = dialect;
    }

    /**
     * Rolls back, and stores the id again in a new transaction. Another attempt can take the id in between. If it
     * commits the id, the restart fails as "still running". After any error, nothing commits. The handler must not
     * write until the restart has ended, and cannot cancel it.
     */
    public Mono<Void> restart(Isolation level) {
        return transaction.duringWork(Mono.defer(() -> id.open(transaction, level))
                .filter(start -> !start.isFirst())
                .flatMap(done -> Mono.<Void>error(FencingGuardException.stillRunning(
                        id.description(), new IllegalStateException("another attempt has taken the id"))))
                .doOnError(e -> failure = e));
    }

    /** Asks the server for the level that {@link Isolation#SESSION} stands for. */
    public Mono<Isolation> levelOfSession() {
        return transaction.duringWork(dialect.isolation(transaction.monitored()));
    }

    /**
     * Classifies a statement of the handler, so that the caller knows whether a restart would undo anything. BEGIN,
     * COMMIT, a change of auto-commit and uncheckable SQL count as {@code WRITE}. Anything else that cannot write
     * counts as {@code READ}, including a setting.
     */
    public StatementKind kindOf(String sql) {
        UserStatement statement = dialect.read(UserStatement.NONE, sql);
        boolean controls = statement.has(StatementKind.BEGIN)
                || statement.has(StatementKind.COMMIT)
                || statement.has(StatementKind.UNCHECKABLE)
                || statement.autoCommit() != null;
        if (controls) {
            return StatementKind.WRITE;
        }
        return statement.mayWrite() ? statement.weight() : StatementKind.READ;
    }

    /** Fails if a restart has failed. The work may have caught that error, and must not commit without its id. */
    Mono<Void> requireId() {
        Throwable error = failure;
        return error == null ? Mono.empty() : Mono.error(error);
    }
}
