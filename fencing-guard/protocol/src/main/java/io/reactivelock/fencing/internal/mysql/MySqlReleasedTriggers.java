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
 * The guard's knowledge of triggers that an earlier release has created. They know no entries, and accept a write only
 * after a check that has written the fence's row. A released client restores them whenever it calls {@code enforce}.
 * The answer only decides on that extra check: without it, such a trigger rejects the write. Thread-safe.
 */
final class MySqlReleasedTriggers {
    private static final Logger LOG = Loggers.getLogger(MySqlReleasedTriggers.class);

    private static final Duration LONGEST_DETOUR = Duration.ofSeconds(2);

    private final CallRunner<?> runner;
    private volatile @Nullable Boolean exist;

    MySqlReleasedTriggers(CallRunner<?> runner) {
        this.runner = runner;
    }

    /** Tells whether a statement may need the extra check. */
    boolean concern(UserStatement statement, boolean hasPassedRow) {
        return statement.weight() == StatementKind.WRITE && !hasPassedRow && !Boolean.FALSE.equals(exist);
    }

    /**
     * Asks the database at first, and again after {@link #forget}.
     *
     * @param keepsSnapshot whether further statements can follow in the link's transaction
     */
    Mono<Boolean> exist(MonitoredSession<?> link, boolean keepsSnapshot) {
        return Mono.justOrEmpty(exist)
                .switchIfEmpty(Mono.defer(() -> ask(link, keepsSnapshot).map(tables -> {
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
     * MySQL's catalog is an InnoDB table, so the question would give the application's transaction its snapshot too early.
     * It therefore goes over a second connection, unless none can be had.
     */
    private Mono<Reply> ask(MonitoredSession<?> link, boolean keepsSnapshot) {
        Mono<Reply> onOwn = Mono.defer(() -> link.sendWithoutTimeout(MySqlTriggers.RELEASED));
        return keepsSnapshot
                ? runner.queryOutsidePool(MySqlTriggers.RELEASED)
                        .timeout(LONGEST_DETOUR)
                        .onErrorResume(noAnswer -> onOwn)
                : onOwn;
    }

    void forget() {
        exist = null;
    }
}
