package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.jdbc.JdbcCalls.Invocation;
import java.sql.BatchUpdateException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Keeps a statement's result intact when the guard has to send SQL right after it, such as the commit of a statement in
 * auto-commit mode. It postpones that step for a streaming MySQL query in auto-commit mode, and otherwise turns
 * streaming off. It also saves the MySQL warnings and row count that the step overwrites. Each {@link FencedConnection}
 * has one instance, which its lock guards.
 */
final class ResultPreserver {
    private static final Logger LOG = Loggers.getLogger(JdbcFencingGuard.class);

    /**
     * The fetch size with which Connector/J (as of 9.7) streams a result. It rejects all other statements meanwhile.
     */
    private static final int EXCLUSIVE_STREAM = Integer.MIN_VALUE;

    /** The SQLSTATE of that rejection. Its error code is 0, because it does not come from the server. */
    private static final String STREAMING_STATE = "S1000";

    private final Checkout checkout;
    private @Nullable MySqlDiagnostics diagnostics;

    /** A statement under a lease whose rows the application is still reading from the server. */
    private @Nullable Statement streaming;

    /** The fetch size with which that statement was sent. The application may have changed it since. */
    private int streamFetchSize;

    /** That statement's parsed SQL, if it was sent in auto-commit and the guard has yet to commit it. */
    private @Nullable UserStatement uncommitted;

    ResultPreserver(Checkout checkout) {
        this.checkout = checkout;
    }

    /**
     * Returns Connector/J's error if an open streaming result blocks the connection, or else null. It probes with
     * {@code DO 0}, because the guard would mistake that error on its own SQL for a lost connection.
     *
     * @param next the statement that is about to run. If it owns the stream, the stream is ended, as the driver would
     *     do
     */
    @Nullable
    SQLException streamingError(@Nullable Statement next) throws SQLException {
        if (streaming != null && streamFetchSize == EXCLUSIVE_STREAM && !streaming.isClosed()) {
            try (Statement probe = checkout.delegate().createStatement()) {
                probe.execute("DO 0");
            } catch (SQLException e) {
                if (!STREAMING_STATE.equals(e.getSQLState()) || e.getErrorCode() != 0) {
                    throw e;
                }
                if (next == null || next != streaming) {
                    return e;
                }
                next.execute("DO 0"); // a close of the result would trigger closeOnCompletion
            }
        }
        return null;
    }

    /**
     * Records whether a statement that needs no step after it may have opened a stream that blocks the connection,
     * judging only by its fetch size.
     */
    void trackStream(@Nullable Statement running) throws SQLException {
        streamFetchSize = running == null ? 0 : running.getFetchSize();
        streaming = streamFetchSize == EXCLUSIVE_STREAM ? running : null;
    }

    /**
     * Sends a statement, and runs the guard's step after it. The step also runs after a failure. For a single streaming
     * MySQL query in auto-commit mode, it is postponed until {@link #endStream}. Any other result is read completely
     * first, as pgjdbc does in auto-commit mode anyway.
     */
    @Nullable
    Object sendWithStepAfter(
            FencedTransaction transaction,
            @Nullable Statement running,
            UserStatement statement,
            boolean isAutoCommit,
            Invocation call)
            throws SQLException {
        int fetchSize = running == null || running.isClosed() ? 0 : running.getFetchSize();
        boolean streams = fetchSize != 0
                && isAutoCommit
                && !checkout.isPostgres()
                && statement.weight() == StatementKind.QUERY
                && !statement.isSeveral();
        Invocation send =
                running == null || streams || fetchSize == 0 ? call : withoutStreaming(running, fetchSize, call);
        Object result;
        try {
            result = transaction.send(running, statement, send);
        } catch (SQLException | RuntimeException e) {
            runStepAfter(transaction, running, statement, e);
            throw e;
        }
        if (streams && (result instanceof ResultSet || Boolean.TRUE.equals(result))) {
            streaming = running;
            streamFetchSize = fetchSize;
            uncommitted = statement;
        } else {
            runStepAfter(transaction, running, statement, null);
        }
        return result;
    }

    private static Invocation withoutStreaming(Statement running, int fetchSize, Invocation call) {
        return () -> {
            running.setFetchSize(0);
            try {
                return call.run();
            } finally {
                restoreFetchSize(running, fetchSize);
            }
        };
    }

    /**
     * Restores the fetch size. Connector/J 8 rejects one above {@code maxRows}, unless {@code maxRows} is set second.
     */
    private static void restoreFetchSize(Statement running, int fetchSize) throws SQLException {
        int limit = running.getMaxRows();
        if (limit > 0 && limit < fetchSize) {
            running.setMaxRows(0);
            running.setFetchSize(fetchSize);
            running.setMaxRows(limit);
        } else {
            running.setFetchSize(fetchSize);
        }
    }

    /**
     * Saves the statement's diagnostics, and runs the guard's step after it. If both fail, the statement's error wins,
     * unless it is a {@code BatchUpdateException}, whose update counts may now be wrong. This method then throws a copy
     * with all statements marked as failed if the step's error is a transient rollback, and otherwise the step's error.
     *
     * @param failure the statement's error, which the caller rethrows, or null
     */
    void runStepAfter(
            FencedTransaction transaction,
            @Nullable Statement running,
            UserStatement statement,
            @Nullable Exception failure)
            throws SQLException {
        try {
            boolean canSave = !checkout.isPostgres() && !transaction.protocol().isUnusable();
            diagnostics = running != null && canSave && !running.isClosed()
                    ? new MySqlDiagnostics(checkout.delegate(), running)
                    : null;
        } catch (SQLException e) {
            diagnostics = null;
            LOG.debug("Could not read the warnings of a statement; its commit reports a lost connection", e);
        }
        if (diagnostics != null && diagnostics.hasWarnings()) {
            // Serve the saved copy, because MariaDB Connector/J returns a warning only once.
            checkout.sessionState().loseCounts();
        }
        try {
            transaction.after(statement, failure != null);
        } catch (SQLException | RuntimeException e) {
            if (failure instanceof BatchUpdateException batch && hasRolledBack(e)) {
                throw withoutCounts(batch, e);
            }
            if (failure == null || failure instanceof BatchUpdateException) {
                throw e;
            }
            FencedTransaction.suppress(failure, e);
        }
    }

    private static boolean hasRolledBack(Exception error) {
        return error instanceof FencingGuardException rejection && rejection.isTransient();
    }

    /** Keeps the driver's error, by which a framework recognises a deadlock, and marks each statement as failed. */
    private static BatchUpdateException withoutCounts(BatchUpdateException batch, Exception reason) {
        int[] counts = new int[batch.getUpdateCounts() == null ? 0 : batch.getUpdateCounts().length];
        Arrays.fill(counts, Statement.EXECUTE_FAILED);
        BatchUpdateException failed = new BatchUpdateException(
                batch.getMessage(), batch.getSQLState(), batch.getErrorCode(), counts, batch.getCause());
        failed.setNextException(batch.getNextException());
        failed.addSuppressed(reason);
        return failed;
    }

    /** Returns the diagnostics that were saved before the guard's last step, or null. */
    @Nullable
    MySqlDiagnostics diagnostics() {
        return diagnostics;
    }

    boolean isStreaming(Statement statement) {
        return statement == streaming;
    }

    /** Closes the streaming statement, if there is one, and runs its postponed commit. */
    void closeStream(@Nullable FencedTransaction open) throws SQLException {
        if (streaming != null) {
            streaming.close();
        }
        endStream(open);
    }

    /** Forgets the streaming statement, and runs its postponed commit, if there is one. */
    void endStream(@Nullable FencedTransaction open) throws SQLException {
        Statement running = streaming;
        UserStatement statement = uncommitted;
        streaming = null;
        uncommitted = null;
        if (statement != null && open != null) {
            runStepAfter(open, running, statement, null);
        }
    }
}
