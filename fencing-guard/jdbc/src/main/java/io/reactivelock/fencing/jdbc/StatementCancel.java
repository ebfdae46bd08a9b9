package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.internal.CancelBackoff;
import io.reactivelock.fencing.jdbc.JdbcCalls.Call;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The requests that stop a running statement at the loss of a lease. A request can overtake its statement, so it is
 * repeated. The thread waits for the last one, which could otherwise hit its next statement. (W2)
 */
final class StatementCancel {
    private static final Logger LOG = Loggers.getLogger(JdbcFencingGuard.class);
    private static final Duration INTERVAL = Duration.ofMillis(200);

    /** The wait for the last request. A request that takes longer has met a silent network. */
    private static final Duration LAST_REQUEST = Duration.ofSeconds(2);

    private final JdbcSession session;
    private final Statement statement;
    private final Lock turn = new ReentrantLock();

    private volatile boolean hasEnded;

    private StatementCancel(JdbcSession session, Statement statement) {
        this.session = session;
        this.statement = statement;
    }

    /** Runs a call of a statement, and stops it if one of the leases is lost meanwhile. */
    static <T extends @Nullable Object> T atLoss(
            List<BoundLease> leases, JdbcSession session, @Nullable Statement statement, Call<T> call)
            throws SQLException {
        if (statement == null) {
            return ThreadLeases.<T, SQLException>shielded(null, call::run);
        }
        StatementCancel cancel = new StatementCancel(session, statement);
        try {
            return ThreadLeases.<T, SQLException>shielded(
                    lost -> {
                        if (leases.contains(lost)) {
                            lost.disturbed();
                            cancel.start();
                        }
                    },
                    call::run);
        } finally {
            cancel.end();
        }
    }

    private void start() {
        CancelBackoff.after(INTERVAL)
                .startWith(0L)
                .concatMap(tick -> JdbcCalls.on(JdbcCalls.THREADS, this::send), 0)
                .takeWhile(Boolean::booleanValue)
                .subscribe(
                        null,
                        e -> LOG.warn(
                                "Could not cancel a statement after the loss of its lease"
                                        + "; it keeps its row locks until it ends",
                                e));
    }

    private boolean send() throws SQLException {
        turn.lock();
        try {
            if (!hasEnded) {
                session.cancel(statement);
            }
            return !hasEnded;
        } finally {
            turn.unlock();
        }
    }

    /** The connection ends if the last request is still on its way, so that this request hits no later statement. */
    private void end() {
        hasEnded = true;
        if (turn.tryLock()) {
            turn.unlock();
            return;
        }
        boolean wasInterrupted = Thread.interrupted();
        try {
            if (turn.tryLock(LAST_REQUEST.toMillis(), TimeUnit.MILLISECONDS)) {
                turn.unlock();
            } else {
                session.cut();
            }
        } catch (InterruptedException e) {
            wasInterrupted = true;
            session.cut();
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
