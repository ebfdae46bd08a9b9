package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import java.time.Duration;
import reactor.core.publisher.Mono;

/** The limit of lock waits on MySQL. It belongs to the session, so no rollback restores it. (T3) */
public final class MySqlWaits {
    private MySqlWaits() {}

    /** Runs the guard's own statements under the timeout, which goes out in the same round trip. */
    public static <T> Mono<T> pipelined(MonitoredSession<?> link, Duration timeout, Mono<T> statements) {
        return restoring(
                link, MonitoredSession.pipeline(link.send(MySqlTransactionSql.limitWaits(timeout)), statements));
    }

    /** Runs a user's statement after the setting's reply, because a driver may prepare it and misread that reply. */
    public static <T> Mono<T> inTurn(MonitoredSession<?> link, Duration timeout, Mono<T> statement) {
        return restoring(
                link, link.send(MySqlTransactionSql.limitWaits(timeout)).then(statement));
    }

    /** A cancel queues the restoration at once, ahead of the caller's next statement. */
    private static <T> Mono<T> restoring(MonitoredSession<?> link, Mono<T> limited) {
        return link.limit(Mono.defer(() -> {
            Mono<Reply> restore = link.send(MySqlTransactionSql.RESTORE_WAITS)
                    .doOnError(e -> link.markUnusable())
                    .cache();
            // a failure here means a lost session, and must not hide the first error
            Mono<Reply> afterFailure = restore.onErrorComplete();
            return limited.onErrorResume(e -> afterFailure.then(Mono.error(e)))
                    .delayUntil(value -> restore)
                    .doOnCancel(afterFailure::subscribe);
        }));
    }
}
