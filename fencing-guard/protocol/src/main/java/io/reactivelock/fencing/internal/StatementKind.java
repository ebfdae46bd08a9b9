package io.reactivelock.fencing.internal;

/** The effect that an application's statement can have. A statement counts as a write unless it is plainly a read. */
public enum StatementKind {
    /** Writes nothing. */
    READ,
    /** Begins or commits a transaction, and writes nothing itself. */
    CONTROL,
    /** A query that locks rows, or calls a function that may write. */
    QUERY,
    WRITE,
    /** A write that may commit the transaction, so the check must precede it. */
    COMMITTING,
    /** Maintenance that the server refuses inside a transaction. */
    OUTSIDE;

    /** Returns the kind of a batch that has statements of both kinds. */
    public StatementKind and(StatementKind other) {
        StatementKind higher = compareTo(other) > 0 ? this : other;
        return this == CONTROL || other == CONTROL || higher == OUTSIDE ? COMMITTING : higher;
    }
}
