package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.internal.text.StatementText;
import io.reactivelock.shared.internal.KnownTurns;
import io.reactivelock.sql.internal.MySqlSessions;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The transaction that an application may have begun on its connection without a lease. Code without a lock must not
 * notice the guard, so its texts get only a glance. If that leaves a doubt, the first holder asks the driver or the
 * server. The connection's turn guards this object.
 */
final class EarlierTransaction {
    private enum State {
        NONE,
        /** A statement may have begun a transaction, as a script or a procedure can. */
        POSSIBLE,
        OPEN
    }

    /** The statements that begin no transaction in auto-commit, and end none. */
    private static final Set<String> PLAIN =
            Set.of("select", "with", "values", "insert", "update", "delete", "replace", "show", "set", "use");

    private final Connection real;
    private State state = State.NONE;
    private long since = KnownTurns.moment();

    EarlierTransaction(Connection real) {
        this.real = real;
    }

    /** Notes the texts of a statement or a batch that is sent without a lease. */
    void sending(List<String> texts) throws SQLException {
        if (state == State.NONE) {
            since = KnownTurns.moment();
        }
        for (String text : texts) {
            String verb = isSingle(text) ? StatementText.verb(text) : "";
            if (verb.equals("commit") || verb.equals("rollback")) {
                boolean mayGoOn = !StatementText.endsTransaction(text)
                        || text.toLowerCase(Locale.ROOT).contains("chain");
                state = mayGoOn ? State.POSSIBLE : State.NONE;
            } else if (!real.getAutoCommit()) {
                state = State.OPEN;
            } else if (!PLAIN.contains(verb)) {
                state = State.POSSIBLE;
            }
        }
    }

    private static boolean isSingle(String text) {
        int end = text.indexOf(';');
        return end < 0 || text.substring(end + 1).isBlank();
    }

    /** Returns a moment in the order of the turns' commits that is before the transaction's first statement. */
    long since() {
        return since;
    }

    /** Notes that the transaction has ended, or that the guard has taken it over. */
    void forget() {
        state = State.NONE;
    }

    boolean isOpen(Product product) throws SQLException {
        if (product == Product.POSTGRESQL && state != State.NONE) {
            state = new PgDriver(real).isInTransaction() ? State.OPEN : State.NONE;
        } else if (state == State.POSSIBLE) {
            state = isOpenOnMySql() ? State.OPEN : State.NONE;
        }
        return state == State.OPEN;
    }

    private boolean isOpenOnMySql() throws SQLException {
        try (Statement question = real.createStatement()) {
            for (String text : MySqlSessions.REQUIRE_NO_TRANSACTION) {
                question.execute(text);
            }
            return false;
        } catch (SQLException e) {
            if (e.getErrorCode() != MySqlSessions.TRANSACTION_IN_PROGRESS) {
                throw e;
            }
            return true;
        }
    }

    /** A driver in auto-commit refuses its own rollback, although a text has begun a transaction. */
    void rollBack() throws SQLException {
        state = State.NONE;
        if (!real.getAutoCommit()) {
            real.rollback();
            return;
        }
        try (Statement rollback = real.createStatement()) {
            rollback.execute("ROLLBACK");
        }
    }
}
