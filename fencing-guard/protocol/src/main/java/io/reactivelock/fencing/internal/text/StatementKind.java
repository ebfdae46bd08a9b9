package io.reactivelock.fencing.internal.text;

/**
 * The effect that one SQL statement of an application can have. The dialects derive it from the SQL, and {@link
 * UserStatement} combines the kinds of several statements. The first six are ordered from the weakest effect to the
 * strongest. Inside a transaction, mistaking a write for a read is safe, because the commit is checked regardless.
 * However, only recognised writes delay later nested calls.
 */
public enum StatementKind {
    /** A statement that reads no table and writes nothing, so it may precede the snapshot of its transaction. */
    SETTING,

    /** A query that shows no sign of a write, or another statement that joins the transaction, such as SAVEPOINT. */
    READ,

    /** A query that locks rows, or calls a function that may write. */
    QUERY,

    /** A write that stays within its transaction. On PostgreSQL, this includes most DDL and any unknown statement. */
    WRITE,

    /** Maintenance, such as VACUUM, that PostgreSQL may reject inside a transaction. */
    MAINTENANCE,

    /** A write that may commit by itself, such as a procedure call, or on MySQL DDL and any unknown statement. */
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
    /** A commit, or PostgreSQL's PREPARE TRANSACTION. */
    COMMIT,
    /** A rollback of the whole transaction. A rollback to a savepoint is a {@link #SETTING}. */
    ROLLBACK,
    AUTO_COMMIT_ON,
    AUTO_COMMIT_OFF,

    /** A statement after which the guard could no longer check, such as a lock of tables that hides the fence. */
    UNCHECKABLE
}
