package io.reactivelock.fencing.jdbc;

import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.fencing.internal.SqlGuard;
import io.reactivelock.fencing.internal.StatementKind;
import io.reactivelock.fencing.internal.UserStatement;
import io.reactivelock.fencing.jdbc.JdbcCalls.Call;
import io.reactivelock.fencing.jdbc.JdbcCalls.Step;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An application's connection. It can be borrowed before a lock and outlast it, so each transaction asks the thread
 * for its leases. (W3)
 *
 * <pre>
 * the connection has      a statement under leases             a statement without
 * ----------------------  -----------------------------------  ----------------------
 * auto-commit             a read follows the advance; a write  passes
 *                         gets a checked transaction
 * no transaction yet      advances, and begins a fenced one    passes, and begins one
 * a fenced transaction    joins, unless it has a further one   joins
 * another transaction     is refused                           passes
 * </pre>
 *
 * <p>A thread that gets this connection from a holder has that holder's leases on it.
 */
final class FencedConnection extends ConnectionHandle {
    private static final Pattern CALL_ESCAPE = Pattern.compile("^\\s*+\\{\\s*+(?:\\?\\s*+=)?");
    private static final UserStatement UNSEEN = new UserStatement(StatementKind.QUERY, "");

    private final LazyDatabase lazyDatabase;
    private final Lock turn = new ReentrantLock();

    // Guarded by turn
    private @Nullable FencedTransaction transaction;
    private boolean hasOtherTransaction;
    private boolean isReadOnly;
    private List<BoundLease> lastLeases;
    private Thread lastHolder = Thread.currentThread();

    /** The application's mode of auto-commit, while the driver's may differ. */
    private @Nullable Boolean autoCommit;

    FencedConnection(Connection real, LazyDatabase lazyDatabase) {
        super(real);
        this.lazyDatabase = lazyDatabase;
        this.lastLeases = ThreadLeases.fencedBy(lazyDatabase.source());
    }

    boolean isOf(LazyDatabase other) {
        return lazyDatabase == other;
    }

    private List<BoundLease> leases() {
        List<BoundLease> own = ThreadLeases.fencedBy(lazyDatabase.source());
        if (!own.isEmpty()) {
            lastLeases = own;
            lastHolder = Thread.currentThread();
        }
        return own.isEmpty() && Thread.currentThread() != lastHolder ? lastLeases : own;
    }

    @Override
    @SuppressWarnings("NullAway") // it does not read the type argument that lets a call return null
    @Nullable
    Object execute(@Nullable Statement running, List<String> sql, Call<?> call) throws SQLException {
        return pass(() -> {
            List<BoundLease> leases = leases();
            return transaction == null && leases.isEmpty()
                    ? unfenced(call)
                    : fenced(leases, running, statement(sql), call);
        });
    }

    @Override
    @SuppressWarnings("NullAway") // it does not read the type argument that lets a call return null
    @Nullable
    Object join(boolean exposes, Call<?> call) throws SQLException {
        return pass(() -> {
            List<BoundLease> leases = leases();
            if (transaction != null || (!leases.isEmpty() && !isAutoCommit())) {
                return fenced(leases, null, exposes ? UNSEEN : UserStatement.NONE, call);
            }
            settle();
            return call.run();
        });
    }

    @Override
    @Nullable
    Object pass(Call<?> call) throws SQLException {
        turn.lock();
        try {
            return ThreadLeases.<@Nullable Object, SQLException>shielded(null, call::run);
        } finally {
            turn.unlock();
        }
    }

    @Override
    boolean watchesResults() {
        return !ThreadLeases.all().isEmpty();
    }

    private UserStatement statement(List<String> sql) throws SQLException {
        SqlGuard<JdbcSession> guard = lazyDatabase.of(real).guard();
        return sql.stream()
                .map(text -> guard.statement(CALL_ESCAPE.matcher(text).replaceFirst("")))
                .reduce(UserStatement::and)
                .orElse(UserStatement.NONE);
    }

    private @Nullable Object unfenced(Call<?> call) throws SQLException {
        settle();
        hasOtherTransaction = !real.getAutoCommit();
        return call.run();
    }

    private @Nullable Object fenced(
            List<BoundLease> leases, @Nullable Statement running, UserStatement statement, Call<?> call)
            throws SQLException {
        FencedTransaction open = transaction;
        StatementKind kind = statement.kind();
        if (kind == StatementKind.CONTROL) {
            throw FencedTransaction.refusal(
                    open == null ? leases : open.leases, "begin and commit with the methods of the connection");
        }
        if (open != null) {
            if (!open.leases.containsAll(leases)) {
                throw FencedTransaction.begunEarlier(leases);
            }
            return open.execute(running, statement, call);
        }
        // a request that goes on after its lock, on another thread, may still load its entities
        if (kind == StatementKind.READ
                && ThreadLeases.fencedBy(lazyDatabase.source()).isEmpty()
                && leases.stream().noneMatch(BoundLease::isHeld)) {
            return unfenced(call);
        }
        requireHeld(leases);
        if (hasOtherTransaction) {
            throw FencedTransaction.begunEarlier(leases);
        }
        boolean isAlone = isAutoCommit();
        autoCommit = isAlone;
        FencedTransaction next = new FencedTransaction(lazyDatabase.of(real), real, leases, isReadOnly);
        if (isAlone && (kind == StatementKind.READ || kind == StatementKind.OUTSIDE)) {
            next.standAlone(kind == StatementKind.OUTSIDE);
            settle();
            return StatementCancel.<@Nullable Object>atLoss(leases, running, () -> {
                requireHeld(leases);
                return call.run();
            });
        }
        next.begin();
        if (isAlone) {
            return alone(next, running, statement, call);
        }
        transaction = next;
        return next.execute(running, statement, call);
    }

    private static void requireHeld(List<BoundLease> leases) {
        for (BoundLease lease : leases) {
            if (!lease.isHeld()) {
                throw FencedTransaction.ended(lease);
            }
        }
    }

    /** Reads the whole result, because the commit would close a cursor. */
    private static @Nullable Object alone(
            FencedTransaction own, @Nullable Statement running, UserStatement statement, Call<?> call)
            throws SQLException {
        AtomicReference<@Nullable Object> result = new AtomicReference<>();
        own.orRollBack(() -> {
            int fetchSize = running == null ? 0 : running.getFetchSize();
            if (running == null || fetchSize == 0) {
                result.set(own.execute(running, statement, call));
                return;
            }
            running.setFetchSize(0);
            try {
                result.set(own.execute(running, statement, call));
            } finally {
                running.setFetchSize(fetchSize);
            }
        });
        own.commit();
        return result.get();
    }

    @Override
    @SuppressWarnings("NullAway") // it does not read the type argument that lets a call return null
    @Nullable
    Object control(String method, @Nullable Object argument, Call<?> call) throws SQLException {
        return pass(() -> {
            switch (method) {
                case "getAutoCommit" -> {
                    return isAutoCommit();
                }
                case "setAutoCommit" -> setAutoCommit(Boolean.TRUE.equals(argument));
                case "setReadOnly" -> {
                    call.run();
                    isReadOnly = Boolean.TRUE.equals(argument);
                }
                case "close" -> close();
                default -> end(method.equals("commit"), call::run);
            }
            return null;
        });
    }

    private boolean isAutoCommit() throws SQLException {
        return autoCommit != null ? autoCommit : real.getAutoCommit();
    }

    private void setAutoCommit(boolean value) throws SQLException {
        if (transaction != null) {
            if (!value) {
                return;
            }
            end(true, real::commit);
        }
        if (hasOtherTransaction || (autoCommit == null && leases().isEmpty())) {
            real.setAutoCommit(value);
            hasOtherTransaction &= !value;
        } else {
            autoCommit = value;
            settleUnlessCostly();
        }
    }

    private void end(boolean commits, Step ofDriver) throws SQLException {
        FencedTransaction ending = transaction;
        transaction = null;
        if (ending != null) {
            if (commits) {
                ending.commit();
            } else {
                ending.rollBack();
            }
            settleUnlessCostly();
        } else if (!Boolean.FALSE.equals(autoCommit)) { // otherwise nothing was sent since the last end
            settle();
            try {
                ofDriver.run();
            } finally {
                hasOtherTransaction = false;
            }
        }
    }

    /** On MySQL, a change of the mode is a round trip, which a fenced transaction does not need. */
    private void settleUnlessCostly() throws SQLException {
        if (!real.isClosed() && lazyDatabase.of(real).product() == Product.POSTGRESQL) {
            settle();
        }
    }

    /** Gives the driver the application's mode of auto-commit. */
    private void settle() throws SQLException {
        if (autoCommit != null && autoCommit != real.getAutoCommit()) {
            real.setAutoCommit(autoCommit);
        }
        autoCommit = null;
    }

    private void close() throws SQLException {
        try (real) {
            if (transaction != null) {
                end(false, real::rollback);
            }
            if (autoCommit != null && !real.isClosed()) {
                settle();
            }
        }
    }
}
