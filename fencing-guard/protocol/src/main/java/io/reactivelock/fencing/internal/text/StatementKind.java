package io.reactivelock.fencing.internal.text;

/**
 * The effect that one statement of an application can have. The first six kinds are in the order of their weight. A
 * kind only saves work inside a transaction, because each commit is checked whatever has preceded it.
 */
public enum StatementKind {
    /** Reads no table and writes nothing, so it may precede the snapshot of its transaction. */
    SETTING,

    /** A query that shows no sign of a write. */
    READ,

    /** A query that locks rows, or calls a function that may write. */
    QUERY,

    WRITE,

    /** Maintenance that the server refuses inside a transaction. */
    MAINTENANCE,

    /** A write that may commit by itself, such as the call of a procedure. */
    PROCEDURE,

    /** A setting for the isolation level or the access mode of the transaction. */
    MODE,

    /** A setting for the schema in which the session looks for names. */
    SCHEMA,

    /** The lock of a table, which may precede the snapshot of its transaction, but blocks others like a write. */
    TABLE_LOCK,

    /** The mark of a batch, whose statements a driver in auto-commit may commit one by one. */
    SERIES,

    BEGIN,
    COMMIT,
    ROLLBACK,
    AUTO_COMMIT_ON,
    AUTO_COMMIT_OFF,

    /** A statement after which the guard could no longer check, such as a lock of tables that hides the fence. */
    UNCHECKABLE
}
