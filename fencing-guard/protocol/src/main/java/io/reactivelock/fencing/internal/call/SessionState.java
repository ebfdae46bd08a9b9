package io.reactivelock.fencing.internal.call;

import io.reactivelock.fencing.internal.session.PendingCalls;
import io.reactivelock.fencing.internal.text.StatementKind;
import io.reactivelock.fencing.internal.text.UserStatement;
import org.jspecify.annotations.Nullable;

/**
 * What the guard knows about an application's connection for one checkout, across its transactions. The JDBC or R2DBC
 * wrapper creates it, and shares it with each {@code ApplicationTransaction} and {@code TransactionFence}.
 *
 * <p>These facts are independent, and differ in how long they last. The wrapper's requests change them one at a time,
 * except that any thread may call {@link #expose}. That flag must therefore not share a field with another.
 *
 * <pre>
 * field              set by                                  cleared by            effect
 * -----------------  --------------------------------------  --------------------  --------------------------------
 * isExposed          an unwrap of a driver's object          nothing               a commit assumes unseen writes
 * isInherited        an R2DBC checkout in manual mode        a transaction's end   the same
 * mayHaveLeftSchema  SQL that selects a schema               nothing               the schema lookup allows for it
 * hasPendingMode     SET TRANSACTION                         MySQL's entry check   that check leaves it unused
 * isRepeatableRead   a begin or SET with an isolation level  a commit or rollback  MySQL knows if a snapshot lasts
 * hasLostCounts      the guard's SQL after a statement       the next statement    ROW_COUNT() is restored or fails
 * </pre>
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

    /** Stores and returns the connection's pending calls. */
    public PendingCalls keep(PendingCalls created) {
        pendingCalls = created;
        return created;
    }

    /** Records a statement that the application is about to send. This also clears {@link #hasLostCounts}. */
    public void sending(UserStatement statement) {
        mayHaveLeftSchema |= statement.has(StatementKind.SCHEMA);
        hasPendingMode |= statement.has(StatementKind.MODE);
        hasLostCounts = false;
        if (statement.setsRepeatableRead() != null) {
            choseLevel(statement.setsRepeatableRead());
        }
    }

    /**
     * Records whether the isolation level chosen for one transaction is REPEATABLE READ. Null means that none was
     * chosen.
     */
    public void choseLevel(@Nullable Boolean value) {
        isRepeatableRead = value;
    }

    @Nullable
    public Boolean chosenLevel() {
        return isRepeatableRead;
    }

    /** Records that the application has unwrapped a driver's object, whose statements the guard does not see. */
    public void expose() {
        isExposed = true;
    }

    public boolean isExposed() {
        return isExposed;
    }

    /** Records whether the current transaction may have begun before the checkout. */
    public void inherit(boolean mayHaveBegun) {
        isInherited = mayHaveBegun;
    }

    /** Returns whether the present transaction can hold writes that the guard has not seen. */
    public boolean mayHaveUnseenWrites() {
        return isExposed || isInherited;
    }

    public boolean hasPendingMode() {
        return hasPendingMode;
    }

    /** Returns whether a {@code SET TRANSACTION} may apply to the next transaction, and clears that flag. */
    public boolean takePendingMode() {
        boolean was = hasPendingMode;
        hasPendingMode = false;
        return was;
    }

    /** Records that the guard's own SQL overwrites MySQL's {@code ROW_COUNT()} and {@code FOUND_ROWS()}. */
    public void loseCounts() {
        hasLostCounts = true;
    }

    public boolean hasLostCounts() {
        return hasLostCounts;
    }

    boolean mayHaveLeftSchema() {
        return mayHaveLeftSchema;
    }

    /** Returns the quoted schema of the guard, or null if it has not been found during this checkout. */
    public @Nullable String schema() {
        return schema;
    }

    void foundSchema(String found) {
        schema = found;
    }
}
