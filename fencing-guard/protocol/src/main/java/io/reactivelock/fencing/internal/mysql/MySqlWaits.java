package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.call.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import java.time.Duration;
import reactor.core.publisher.Mono;

/**
 * Runs statements under a temporary {@code innodb_lock_wait_timeout}, for operation IDs, row locks and transaction
 * locks. The setting belongs to the session, so it must be restored even after a rollback. Stateless. (T3)
 */
public final class MySqlWaits {
    private MySqlWaits() {}

    /** Runs the guard's own statements under the timeout, whose SET is pipelined if the driver supports that. */
    public static <T> Mono<T> pipelined(MonitoredSession<?> session, Duration timeout, Mono<T> statements) {
        return restoring(
                session, MonitoredSession.pipeline(session.send(MySqlTransactionSql.limitWaits(timeout)), statements));
    }

    /** Runs a user's statement after the setting's reply, because a driver may prepare it and misread that reply. */
    public static <T> Mono<T> sequential(MonitoredSession<?> session, Duration timeout, Mono<T> statement) {
        return restoring(
                session, session.send(MySqlTransactionSql.limitWaits(timeout)).then(statement));
    }

    /**
     * Restores the timeout after a value, an error or a cancel, but not after an empty completion, so {@code limited}
     * must not be empty. A cancel queues the restore at once, ahead of the caller's next statement. The reply timeout
     * limits the whole sequence.
     */
    private static <T> Mono<T> restoring(MonitoredSession<?> session, Mono<T> limited) {
        return session.limit(Mono.defer(() -> {
            Mono<Reply> restore = session.send(MySqlTransactionSql.RESTORE_WAITS)
                    .doOnError(e -> session.markUnusable())
                    .cache();
            // a failure here means a lost session, and must not hide the first error
            Mono<Reply> afterFailure = restore.onErrorComplete();
            return limited.onErrorResume(e -> afterFailure.then(Mono.error(e)))
                    .delayUntil(value -> restore)
                    .doOnCancel(afterFailure::subscribe);
        }));
    }
}
