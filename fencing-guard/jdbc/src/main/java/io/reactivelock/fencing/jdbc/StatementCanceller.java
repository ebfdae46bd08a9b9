package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.internal.call.CancelBackoff;
import io.reactivelock.fencing.jdbc.JdbcCalls.Invocation;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Cancels a running statement when one of its leases is lost, so that it releases its row locks. A cancel request can
 * reach the server before the statement does, so a guard thread repeats the request with growing delays until the
 * statement returns or a request fails. (W2)
 */
final class StatementCanceller implements Consumer<BoundLease>, AutoCloseable {
    private static final Logger LOG = Loggers.getLogger(JdbcFencingGuard.class);
    private static final Duration INTERVAL = Duration.ofMillis(200);

    /** How long {@link #close} waits for a cancel request that is in flight. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

    private final List<BoundLease> leases;
    private final JdbcSession session;
    private final Statement statement;
    private final Lock lock = new ReentrantLock();

    private volatile boolean hasEnded;

    private StatementCanceller(List<BoundLease> leases, JdbcSession session, Statement statement) {
        this.leases = leases;
        this.session = session;
        this.statement = statement;
    }

    /**
     * Runs an application's call under the session's lock. The loss of a lease cancels {@code running}, if there is
     * one, and interrupts the thread only after the call.
     */
    static @Nullable Object run(
            List<BoundLease> leases, JdbcSession session, @Nullable Statement running, Invocation call)
            throws SQLException {
        try (var canceller = running == null ? null : new StatementCanceller(leases, session, running)) {
            return ThreadLeases.<@Nullable Object, SQLException>shielded(
                    canceller, () -> session.<@Nullable Object>locked(call));
        }
    }

    /**
     * Starts to cancel the statement if it runs under the lost lease, and records on that lease that its work was
     * affected. This method does not block.
     */
    @Override
    public void accept(BoundLease lost) {
        if (!leases.contains(lost)) {
            return;
        }
        lost.disturbed();
        CancelBackoff.after(INTERVAL)
                .startWith(0L)
                .concatMap(tick -> JdbcCalls.on(JdbcCalls.EXECUTOR, this::send), 0)
                .takeWhile(Boolean::booleanValue)
                .subscribe(
                        null,
                        e -> LOG.warn(
                                "Could not cancel a statement after the loss of its lease"
                                        + "; it keeps its row locks until it ends",
                                e));
    }

    /** Sends one cancel request unless this canceller is closed, and returns whether it is still open. */
    private boolean send() throws SQLException {
        lock.lock();
        try {
            if (!hasEnded) {
                session.cancel(statement);
            }
            return !hasEnded;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Stops cancelling, and waits for a request in flight. If that takes too long, it breaks the connection, because
     * the request could otherwise cancel a later statement.
     */
    @Override
    public void close() {
        hasEnded = true;
        if (lock.tryLock()) {
            lock.unlock();
            return;
        }
        boolean wasInterrupted = Thread.interrupted();
        try {
            if (lock.tryLock(REQUEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                lock.unlock();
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
