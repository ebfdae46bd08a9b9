package io.reactivelock.fencing.internal.text;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A summary of what an application's SQL string or batch can do to its transaction. {@code Dialect.read} builds it, and
 * fenced connections use it to choose the guard's steps before and after the request. Immutable.
 *
 * @param weight its strongest kind from {@code SETTING} to {@code PROCEDURE}; other kinds count as {@code SETTING}
 * @param kinds the kinds of all its statements
 * @param boundary its last {@code BEGIN}, {@code COMMIT} or {@code ROLLBACK}, if it has one
 * @param hasOpenWork whether a statement that may write has no commit or rollback after it
 * @param worksAfterEnd whether a statement that may write follows any of its commits or rollbacks
 * @param rollsBackAutoCommitWrite whether it rolls back a write that no {@code BEGIN} of its own has preceded
 * @param asksForCounts whether it calls MySQL's {@code ROW_COUNT()} or {@code FOUND_ROWS()}
 * @param isSeveral whether it is a batch, or a SQL string with more than one statement
 * @param setsRepeatableRead whether its {@code SET TRANSACTION} on MySQL chooses REPEATABLE READ, or null if it sets no
 *     level
 */
public record UserStatement(
        StatementKind weight,
        Set<StatementKind> kinds,
        @Nullable StatementKind boundary,
        boolean hasOpenWork,
        boolean worksAfterEnd,
        boolean rollsBackAutoCommitWrite,
        boolean asksForCounts,
        boolean isSeveral,
        @Nullable Boolean setsRepeatableRead) {

    /** No statement yet, or a request that has no effect on a transaction, such as a new timeout. */
    public static final UserStatement NONE =
            new UserStatement(StatementKind.SETTING, Set.of(), null, false, false, false, false, false, null);

    /** The start of a batch. */
    public static final UserStatement BATCH = NONE.then(StatementKind.SERIES);

    /** A request without SQL that belongs to the transaction, such as a savepoint. */
    public static final UserStatement JOINING = NONE.then(StatementKind.READ);

    /** A request without SQL that writes, such as the change of a row in a result. */
    public static final UserStatement WRITING = NONE.then(StatementKind.WRITE);

    /** Returns the effects of these statements and one more. */
    public UserStatement then(StatementKind next) {
        Set<StatementKind> all = EnumSet.of(next);
        all.addAll(kinds);
        boolean isWork = next.compareTo(StatementKind.QUERY) >= 0 && next.compareTo(StatementKind.PROCEDURE) <= 0;
        boolean isEnd = next == StatementKind.COMMIT || next == StatementKind.ROLLBACK;
        return new UserStatement(
                (isWork || next == StatementKind.READ) && next.compareTo(weight) > 0 ? next : weight,
                all,
                isEnd || next == StatementKind.BEGIN ? next : boundary,
                isWork || (hasOpenWork && !isEnd),
                worksAfterEnd || (isWork && ends()),
                rollsBackAutoCommitWrite
                        || (next == StatementKind.ROLLBACK && hasOpenWork && boundary != StatementKind.BEGIN),
                asksForCounts,
                !kinds.isEmpty(),
                setsRepeatableRead);
    }

    /** Returns the effects of these statements and several more. */
    public UserStatement then(List<StatementKind> next) {
        UserStatement all = this;
        for (StatementKind kind : next) {
            all = all.then(kind);
        }
        return all;
    }

    public UserStatement askingForCounts() {
        return with(true, setsRepeatableRead);
    }

    public UserStatement settingLevel(boolean isRepeatableRead) {
        return with(asksForCounts, isRepeatableRead);
    }

    private UserStatement with(boolean asksForCounts, @Nullable Boolean isRepeatableRead) {
        return new UserStatement(
                weight,
                kinds,
                boundary,
                hasOpenWork,
                worksAfterEnd,
                rollsBackAutoCommitWrite,
                asksForCounts,
                isSeveral,
                isRepeatableRead);
    }

    public boolean has(StatementKind kind) {
        return kinds.contains(kind);
    }

    /** Returns whether this is the only kind. The mark of a batch, {@code SERIES}, counts as another kind. */
    public boolean isOnly(StatementKind kind) {
        return kinds.size() == 1 && has(kind);
    }

    /** Returns whether this is one statement that touches no table and no transaction, such as a SET of the role. */
    public boolean isSetting() {
        return !isSeveral && (isOnly(StatementKind.SETTING) || isOnly(StatementKind.SCHEMA));
    }

    /** Returns whether a statement may write, which includes queries that lock rows or call unknown functions. */
    public boolean mayWrite() {
        return weight.compareTo(StatementKind.QUERY) >= 0;
    }

    /** Like {@link #mayWrite}, but false for a query that only locks rows or calls a function. */
    public boolean isWrite() {
        return weight.compareTo(StatementKind.WRITE) >= 0;
    }

    /** Returns whether one of the statements explicitly commits or rolls back. A procedure does not count. */
    public boolean ends() {
        return has(StatementKind.COMMIT) || has(StatementKind.ROLLBACK);
    }

    /** Returns whether the statements leave a transaction of their own open. */
    public boolean opens() {
        return boundary == StatementKind.BEGIN;
    }

    /** Returns the mode of auto-commit that the only statement sets, or null for any other SQL. */
    public @Nullable Boolean autoCommit() {
        boolean isSwitch = has(StatementKind.AUTO_COMMIT_ON) || has(StatementKind.AUTO_COMMIT_OFF);
        return (isSwitch && kinds.size() == 1) ? has(StatementKind.AUTO_COMMIT_ON) : null;
    }

    public boolean turnsAutoCommitOn() {
        return Boolean.TRUE.equals(autoCommit());
    }

    /**
     * Returns whether these statements include a begin, a commit, a rollback or a {@code PROCEDURE}. A switch of
     * auto-commit does not count.
     */
    public boolean mayChangeTransaction() {
        return boundary != null || weight == StatementKind.PROCEDURE;
    }

    /** Returns whether these statements can go to a session in auto-commit without a check. */
    public boolean isPlain() {
        return !mayWrite() && !has(StatementKind.BEGIN);
    }

    /**
     * Returns whether the entry check must precede these statements. Otherwise it can wait for a later statement or the
     * commit. Even a read needs it, unless the transaction is declared read-only.
     */
    public boolean needsEntry(boolean isReadOnly) {
        return weight.compareTo(isReadOnly ? StatementKind.WRITE : StatementKind.READ) >= 0;
    }
}
