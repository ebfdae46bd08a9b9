package io.reactivelock.generated.programs;

import io.r2dbc.pool.ConnectionPool;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Patience;
import java.time.Duration;
import reactor.util.retry.Retry;

/**
 * A later holder that only the database knows. It shares no lock client, guard or pool with the application, so the
 * application's memory cannot stop a stale commit.
 */
final class Usurper implements AutoCloseable {
    /** An advance waits a fifth of this time for an entered transaction, and then ends its session. */
    private static final Duration LOCK_TIMEOUT = Duration.ofMillis(100);

    private static final Holder HOLDER = new Holder(1, 1);

    private final ConnectionPool pool;
    private final R2dbcFencingGuard guard;

    Usurper(Database database) {
        this.pool = database.r2dbcPool("SELECT 1");
        this.guard = R2dbcFencingGuard.create(pool, Patience.OPTIONS.lockTimeout(LOCK_TIMEOUT));
    }

    /** Repeats an advance that has timed out, so that the speed of the machine decides no result. */
    void advance(String resource, long token) {
        guard.advance(resource, new FencingToken(token, HOLDER))
                .retryWhen(Retry.indefinitely()
                        .filter(error -> error instanceof FencingGuardException failure && failure.isTransient()))
                .block(Patience.LIMIT);
    }

    @Override
    public void close() {
        pool.disposeLater().subscribe();
    }
}
