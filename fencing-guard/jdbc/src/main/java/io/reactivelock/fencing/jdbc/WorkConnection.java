package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.internal.session.PendingCalls;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.jdbc.JdbcCalls.Invocation;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Handles the calls on the connection that {@link JdbcFencingGuard#write} passes to its callback, on the callback's
 * threads. The guard owns that transaction, so {@code commit()}, {@code rollback()} and {@code setAutoCommit(true)} are
 * rejected, which fails the write even if the callback catches the error. Savepoints work, and {@code close} does
 * nothing. The {@link RequestBarrier} rejects statements after the callback has returned. (E22)
 */
final class WorkConnection extends ConnectionProxy {
    private final JdbcSession session;
    private final RequestBarrier barrier;

    /** The guard's data source, which selects those of the thread's leases whose loss cancels a statement. */
    private final Object fence;

    WorkConnection(Connection delegate, JdbcSession session, RequestBarrier barrier, Object fence) {
        super(delegate);
        this.session = session;
        this.barrier = barrier;
        this.fence = fence;
    }

    @Override
    @Nullable
    Object execute(@Nullable Statement running, List<String> sql, boolean isBatch, Invocation call)
            throws SQLException {
        if (barrier.isRevoked()) {
            throw barrier.late();
        }
        sql.forEach(barrier::inspect);
        List<BoundLease> leases = ThreadLeases.fencedBy(fence);
        barrier.pendingCalls().setLeaseLostCheck(() -> leases.stream().anyMatch(BoundLease::isLost));
        try {
            return StatementCanceller.run(leases, session, running, () -> admitAndRun(call));
        } catch (SQLException e) {
            if (e.getSQLState() == null && !delegate.isClosed()) {
                // On a thread with a JTA transaction, Agroal refuses every call of a connection that is not enlisted.
                JtaErrors.explainRefusal(delegate, delegate::getAutoCommit);
            }
            throw e;
        }
    }

    /**
     * Runs a call, or throws if the callback or its transaction has ended. This needs the session's lock: the previous
     * call may end the transaction.
     */
    private @Nullable Object admitAndRun(Invocation call) throws SQLException {
        RequestBarrier.Request request = barrier.admit(null).countedAs(PendingCalls.FOR_SERVER);
        try {
            return call.run();
        } finally {
            request.end();
        }
    }

    @Override
    @Nullable
    Object runInTransaction(UserStatement effect, Invocation call) throws SQLException {
        return execute(null, List.of(), false, call);
    }

    @Override
    @Nullable
    Object run(CallKind kind, Invocation call) throws SQLException {
        return execute(null, List.of(), false, call);
    }

    @Override
    @Nullable
    Object control(String method, @Nullable Object argument, Invocation call) throws SQLException {
        return switch (method) {
            case "close" -> null;
            case "getAutoCommit" -> false;
            case "setReadOnly", "isReadOnly" -> run(CallKind.PLAIN, call);
            default -> {
                if (Boolean.FALSE.equals(argument)) { // auto-commit is off already
                    yield null;
                }
                throw barrier.reject(method);
            }
        };
    }

    /** Closes a statement or result set, which may read the remaining rows, even during another call. */
    @Override
    @Nullable
    Object closeResource(Invocation call) throws SQLException {
        if (barrier.isRevoked()) {
            return super.closeResource(call);
        }
        barrier.pendingCalls().begin(PendingCalls.FOR_SERVER);
        try {
            return super.closeResource(call);
        } finally {
            barrier.pendingCalls().end(PendingCalls.FOR_SERVER);
        }
    }

    @Override
    boolean wrapsResults() {
        return true;
    }
}
