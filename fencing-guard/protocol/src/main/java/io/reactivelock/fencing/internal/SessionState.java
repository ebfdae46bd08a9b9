package io.reactivelock.fencing.internal;

import io.reactivelock.fencing.internal.session.PendingCalls;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import org.jspecify.annotations.Nullable;

/**
 * The facts about one borrowed connection that outlast a transaction. The connection's wrapper lets its statements take
 * turns, so only one thread changes them at a time.
 */
public final class SessionState {
    private volatile @Nullable String schema;
    private volatile @Nullable PendingCalls pendingCalls;
    private volatile boolean mayHaveLeftSchema;
    private volatile boolean hasPendingMode;
    private volatile boolean hasLostCounts;
    private volatile boolean isExposed;
    private volatile boolean isInherited;
    private volatile @Nullable Boolean isRepeatableRead;

    /** Returns the pending calls of all transactions of the connection, or null before its first call under a lease. */
    public @Nullable PendingCalls pendingCalls() {
        return pendingCalls;
    }

    public PendingCalls keep(PendingCalls created) {
        pendingCalls = created;
        return created;
    }

    /** Notes a statement that the application is about to send. */
    public void sending(UserStatement statement) {
        mayHaveLeftSchema |= statement.has(StatementKind.SCHEMA);
        hasPendingMode |= statement.has(StatementKind.MODE);
        hasLostCounts = false;
        if (statement.setsRepeatableRead() != null) {
            choseLevel(statement.setsRepeatableRead());
        }
    }

    /** Notes whether the application has chosen REPEATABLE READ or another level for one transaction, or none. */
    void choseLevel(@Nullable Boolean value) {
        isRepeatableRead = value;
    }

    @Nullable
    Boolean chosenLevel() {
        return isRepeatableRead;
    }

    /** Notes that the application has an object of the driver, whose statements the guard does not see. */
    public void expose() {
        isExposed = true;
    }

    public boolean isExposed() {
        return isExposed;
    }

    /** Notes whether the present transaction may have begun before the loan. */
    public void inherit(boolean mayHaveBegun) {
        isInherited = mayHaveBegun;
    }

    /** Tells whether the present transaction can hold writes that the guard has not seen. */
    public boolean mayHaveUnseenWrites() {
        return isExposed || isInherited;
    }

    public boolean hasPendingMode() {
        return hasPendingMode;
    }

    /** Tells once whether the application may have chosen a mode for its next transaction. */
    public boolean takePendingMode() {
        boolean was = hasPendingMode;
        hasPendingMode = false;
        return was;
    }

    /** Notes that a commit of the guard has replaced the row counts of the application's last statement. */
    public void loseCounts() {
        hasLostCounts = true;
    }

    public boolean hasLostCounts() {
        return hasLostCounts;
    }

    boolean mayHaveLeftSchema() {
        return mayHaveLeftSchema;
    }

    /** Returns the quoted schema of the guard, or null if this borrower has not asked yet. */
    @Nullable
    String schema() {
        return schema;
    }

    void foundSchema(String found) {
        schema = found;
    }
}
