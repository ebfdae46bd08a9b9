package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import reactor.core.publisher.Mono;

/**
 * Cleans up after a procedure that timed out while it advanced a fence. The procedure's error handler normally does
 * that, but MariaDB runs no handler if an UPDATE times out on an index entry. The procedure's transaction then still
 * locks the fence, and the session has lost its own lock timeout. A guard transaction does not need this class, because
 * it rolls back and restores its session after any error.
 */
final class MySqlAdvanceCleanup {
    /** Returns 1 on MariaDB if a transaction is open. MySQL skips the comment, and returns an empty string. */
    private static final String IS_OPEN = "SELECT CONCAT(/*M! @@session.in_transaction, */ SPACE(0))";

    private MySqlAdvanceCleanup() {}

    /**
     * Sends an advance. If a lock timeout leaves a transaction open, it rolls back and evicts the connection. That
     * transaction is the procedure's own, because an advance refuses to run inside another.
     */
    static Mono<Reply> around(MonitoredSession<?> session, MySqlErrors errors, Mono<Reply> advance) {
        return advance.onErrorResume(
                errors::isLockTimeout,
                timeout -> session.withRow(session.send(IS_OPEN))
                        .filter(reply -> reply.text().equals("1"))
                        .doOnNext(open -> session.markUnusable())
                        .flatMap(open -> session.send(MySqlTransactionSql.ROLLBACK))
                        .doOnCancel(session::markUnusable)
                        .onErrorResume(e -> {
                            session.markUnusable();
                            timeout.addSuppressed(e);
                            return Mono.empty();
                        })
                        .then(Mono.error(timeout)));
    }
}
