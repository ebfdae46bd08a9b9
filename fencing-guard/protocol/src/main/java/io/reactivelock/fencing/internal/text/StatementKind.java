package io.reactivelock.fencing.internal.text;

/**
 * The effect that one SQL statement of an application can have. The dialects derive it from the SQL, and
 * {@link UserStatement} combines the kinds of several statements. The first six are ordered from the weakest effect to
 * the strongest. Inside a transaction, a kind only saves work, because each commit is checked regardless.
 */
public enum StatementKind {
    /** A statement that reads no table and writes nothing, so it may precede the snapshot of its transaction. */
    SETTING,

    /** A query that shows no sign of a write. */
    READ,

    /** A query that locks rows, or calls a function that may write. */
    QUERY,

    WRITE,

    /** Maintenance, such as VACUUM, that the server rejects inside a transaction. */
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
