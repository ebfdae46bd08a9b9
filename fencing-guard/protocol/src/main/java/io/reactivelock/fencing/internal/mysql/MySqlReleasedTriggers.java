package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.CallRunner;
import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Caches whether an enforced table that this user can see has the triggers of release 2026-12-29, which a client of
 * that release restores whenever it calls {@code enforce}. All connections of a guard share one instance. Thread-safe.
 *
 * <p>Those triggers accept a write only after a check that has written the fence row, so {@link MySqlTransactionFence}
 * sends that extra check first. An outdated cache is safe: it costs a needless check, or the trigger rejects the write.
 */
final class MySqlReleasedTriggers {
    private static final Logger LOG = Loggers.getLogger(MySqlReleasedTriggers.class);

    private static final Duration SECOND_CONNECTION_TIMEOUT = Duration.ofSeconds(2);

    private final CallRunner<?> runner;

    /** The cached result, or null if the database must be queried. */
    private volatile @Nullable Boolean exist;

    MySqlReleasedTriggers(CallRunner<?> runner) {
        this.runner = runner;
    }

    /**
     * Tells whether a statement may need the extra check. It sends no query, and assumes such triggers while the cache
     * is empty.
     */
    boolean needExtraCheck(UserStatement statement, boolean hasWrittenFenceRow) {
        return statement.weight() == StatementKind.WRITE && !hasWrittenFenceRow && !Boolean.FALSE.equals(exist);
    }

    /**
     * Emits whether such triggers exist. It queries the database only while the cache is empty, and then logs a warning
     * if it finds any.
     *
     * @param keepsSnapshot whether further statements can follow in the session's transaction
     */
    Mono<Boolean> exist(MonitoredSession<?> session, boolean keepsSnapshot) {
        return Mono.justOrEmpty(exist)
                .switchIfEmpty(Mono.defer(() -> queryTables(session, keepsSnapshot)
                        .map(tables -> {
                            boolean isAny = !tables.rows().isEmpty();
                            if (isAny) {
                                LOG.warn(
                                        "The tables {} have the triggers of an earlier release, so each transaction under a lock waits"
                                                + " for the holder's other ones. Call enforce for these tables again",
                                        tables.texts());
                            }
                            exist = isAny;
                            return isAny;
                        })));
    }

    /**
     * Lists the affected tables. MySQL's catalogue uses InnoDB, so the query would create the application's snapshot
     * too early. With {@code keepsSnapshot}, it therefore tries a second connection first, and uses the session itself
     * after an error or a timeout.
     */
    private Mono<Reply> queryTables(MonitoredSession<?> session, boolean keepsSnapshot) {
        Mono<Reply> onOwn = Mono.defer(() -> session.sendWithoutTimeout(MySqlTriggers.RELEASED));
        return keepsSnapshot
                ? runner.queryOutsidePool(MySqlTriggers.RELEASED)
                        .timeout(SECOND_CONNECTION_TIMEOUT)
                        .onErrorResume(noAnswer -> onOwn)
                : onOwn;
    }

    /** Empties the cache, which never expires. The guard calls it after {@code enforce} and a trigger's rejection. */
    void invalidate() {
        exist = null;
    }
}
