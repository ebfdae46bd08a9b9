package io.reactivelock.fencing.r2dbc.internal;

/**
 * What a {@link FencedR2dbcConnection} knows beyond the driver's own state. It has three parts, which change independently
 * and only in a turn. Any thread may read them.
 *
 * <pre>
 * part    event                                        from                 to
 * ------  -------------------------------------------  -------------------  --------------------
 * begun   the connection arrives outside auto-commit   NO                   UNKNOWN, on MySQL
 *         the server tells its mode                    UNKNOWN              FROM_AUTO_COMMIT, or NO if it is manual
 *         a begin in auto-commit, also as a text       any                  FROM_AUTO_COMMIT
 *         a begin in manual mode                       NO                   IN_MANUAL_MODE
 *         auto-commit is turned off, on MySQL          a begun transaction  TURNED_MANUAL
 *         auto-commit is turned on                     TURNED_MANUAL        IN_MANUAL_MODE
 *         the transaction ends                         any                  NO
 * step    a request needs a step after, in auto-commit NONE                 HIDDEN_TRANSACTION
 *         the same in a transaction                    NONE                 OPEN_TRANSACTION
 *         the guard's step after it has ended          any                  NONE
 * health  a transaction ends whose entry has failed    GOOD                 SUSPECT
 *         the guard refuses a switch to auto-commit    GOOD                 SUSPECT
 *         it rejects a stale holder's statement        GOOD                 SUSPECT
 *         the connection is lost, or was not restored  any                  BROKEN
 * </pre>
 */
final class ConnectionState {

    /** Whether the application has begun a transaction, and in which mode the session will be after it. */
    enum Begun {
        NO,

        /** The drivers for MySQL do not tell manual mode from a transaction that has begun in auto-commit. */
        UNKNOWN,

        FROM_AUTO_COMMIT,
        IN_MANUAL_MODE,

        /** The guard restores auto-commit at the end of a transaction on MySQL, and must then turn it off again. */
        TURNED_MANUAL
    }

    /** Whether a request keeps its turn until the guard's step after it, and in which transaction. */
    enum Step {
        NONE,
        OPEN_TRANSACTION,
        HIDDEN_TRANSACTION
    }

    enum Health {
        GOOD,

        /**
         * The pool does not get this connection back. After a failed entry and an error of a cursor, r2dbc-postgresql
         * can give each later reply to the wrong request. After a refused switch to auto-commit, the session stays in
         * manual mode, where the next borrower's writes would never commit. Any rejected statement of a stale holder
         * may have been meant to reset the session.
         */
        SUSPECT,

        /** The guard sends nothing more. */
        BROKEN
    }

    private volatile Begun begun;
    private volatile Step step = Step.NONE;
    private volatile Health health = Health.GOOD;

    /** The access mode that the application has declared for the open transaction. */
    private volatile boolean isReadOnly;

    ConnectionState(boolean isModeUnknown) {
        this.begun = isModeUnknown ? Begun.UNKNOWN : Begun.NO;
    }

    Begun begun() {
        return begun;
    }

    boolean hasBegun() {
        return begun != Begun.NO && begun != Begun.UNKNOWN;
    }

    /** Tells whether the bare session would be in a transaction that has left its mode of auto-commit on. */
    boolean hasSuspendedAutoCommit() {
        return begun == Begun.FROM_AUTO_COMMIT;
    }

    boolean isReadOnly() {
        return isReadOnly;
    }

    Step step() {
        return step;
    }

    Health health() {
        return health;
    }

    void onMode(boolean hasBegunInAutoCommit) {
        begun = hasBegunInAutoCommit ? Begun.FROM_AUTO_COMMIT : Begun.NO;
    }

    void onBegin(boolean isInTransaction, boolean asksReadOnly) {
        if (!isInTransaction) {
            begun = Begun.FROM_AUTO_COMMIT;
            isReadOnly = asksReadOnly;
        } else if (begun == Begun.NO) {
            begun = Begun.IN_MANUAL_MODE;
        }
    }

    void onAutoCommit(boolean value, boolean isMySql) {
        if (!value && isMySql && hasBegun()) {
            begun = Begun.TURNED_MANUAL;
        } else if (begun == Begun.TURNED_MANUAL) {
            begun = Begun.IN_MANUAL_MODE;
        }
    }

    void onRejectedCleanup() {
        if (health == Health.GOOD) {
            health = Health.SUSPECT;
        }
    }

    void onEnd(boolean hasFailedEntry, boolean isUnusable) {
        begun = Begun.NO;
        isReadOnly = false;
        if (isUnusable) {
            health = Health.BROKEN;
        } else if (hasFailedEntry && health == Health.GOOD) {
            health = Health.SUSPECT;
        }
    }

    void onSendWithStepAfter(boolean isAutoCommitStatement) {
        step = isAutoCommitStatement ? Step.HIDDEN_TRANSACTION : Step.OPEN_TRANSACTION;
    }

    void onStepEnded(boolean isUnusable) {
        if (isUnusable) {
            health = Health.BROKEN;
        }
        step = Step.NONE;
    }
}
