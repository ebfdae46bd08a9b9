package io.reactivelock.generated.connections;

/** The differences between a fenced connection and a bare one that no design avoids. The manual prints this list. */
enum Accepted {
    UNCHECKED_QUERY(
            Effect.UNCHECKED,
            "A plain `SELECT` in auto-commit is sent unchecked. Only an enforced table stops a view that writes.",
            "A check would triple the round trips of every read."),
    UNWRAPPED_OBJECT(
            Effect.UNCHECKED,
            "An unwrapped driver object writes unchecked in auto-commit. Only an enforced table stops it.",
            "The guard sees neither the call nor its commit."),
    RELEASED_ENTRY(
            Effect.UNCHECKED,
            "A procedure that releases all advisory or named locks of its session can write after the next holder's"
                    + " advance. Its caller then gets an unknown outcome. Only an enforced table stops it.",
            "The next holder finds a running procedure by those locks."),
    STATEMENT_BEHIND_AN_END(
            Effect.REFUSED,
            "On PostgreSQL, an SQL string with a statement after a `COMMIT` or `ROLLBACK` is rejected inside a"
                    + " transaction, and on any connection through a pooler.",
            "That statement would commit in its own transaction, which no check can reach."),
    REVIVING_TEXT(
            Effect.OTHER_ERROR,
            "On PostgreSQL, an SQL string with `ROLLBACK TO SAVEPOINT`, a write and `COMMIT` fails with `25P02` in a"
                    + " failed transaction that has not yet checked its tokens. Only a rollback of the whole"
                    + " transaction may follow.",
            "The guard cannot check a failed transaction, and the string would revive and commit it."),
    UNCHECKABLE(
            Effect.REFUSED,
            "On MySQL and MariaDB, `LOCK TABLES`, a `FLUSH` that locks, `XA START`, and a `SET` that computes the"
                    + " mode, such as `SET autocommit = @saved`, are rejected before they are sent.",
            "A session with locked tables cannot read the fence. The other two can commit without a check."),
    ROLLBACK_BEHIND_A_WRITE(
            Effect.REFUSED,
            "On MySQL and MariaDB, an SQL string that writes in auto-commit and then sends `ROLLBACK` is rejected.",
            "The rollback would also undo the write, which waits for its check."),
    PREPARED_SWITCH(
            Effect.REFUSED,
            "On MySQL and MariaDB, JDBC rejects a prepared `SET autocommit = 1` after a `BEGIN` in auto-commit.",
            "The guard has turned auto-commit off there, so the statement would commit."),
    WRITE_BEHIND_A_ROLLBACK(
            Effect.REFUSED,
            "On R2DBC, a write that is subscribed while a rollback is under way is rejected, unless a new"
                    + " transaction begins before it.",
            "That write belongs to cancelled work, and would commit on its own."),
    EARLIER_TRANSACTION(
            Effect.REFUSED,
            "On JDBC, a statement is rejected in a transaction that began before the lock, unless a transaction"
                    + " manager keeps that lock. That transaction can still roll back, and its commit is checked.",
            "The transaction may have read data from before the lock, and the advance needs a commit of its own."),
    WHOLE_BATCH(
            Effect.FAILS_WHOLE,
            "On MySQL and MariaDB, a batch of plain writes keeps its row locks until it ends, even in auto-commit."
                    + " On R2DBC, this applies only to statements that travel in one SQL string. If that causes a"
                    + " deadlock, the call fails, stores no row and reports no count.",
            "The statements share one transaction, so that one check covers them all."),
    BEHIND_A_DEADLOCK(
            Effect.ROLLED_BACK,
            "On R2DBC with MySQL and MariaDB, a deadlock can end your transaction while more of its statements are"
                    + " in flight. The plain driver stores each of them at once. The guard stores them when you"
                    + " continue with a statement, a begin or a commit, and undoes them if you roll back or close.",
            "The guard can commit only after a check, and your code has sent them as part of the transaction"
                    + " that has failed."),
    HIDDEN_PROCEDURE(
            Effect.WARNED,
            "On MySQL and MariaDB, a procedure or script in auto-commit runs inside one of the guard's transactions"
                    + " in a cluster, behind a proxy, with a driver that can change its session, and directly"
                    + " after a `SET TRANSACTION`. The guard logs a warning. A"
                    + " rollback or failure in it can then undo writes that auto-commit would keep, its `SET"
                    + " TRANSACTION` fails, and a failed batch reports an unknown outcome in place of counts.",
            "A named lock cannot keep the next holder out there, so the check needs a transaction."),
    KEPT_OPEN(
            Effect.WARNED,
            "On MySQL and MariaDB, a procedure or script can end a transaction that you have begun in auto-commit."
                    + " If it also begins and ends one of its own, its statements after that wait for your commit,"
                    + " and the guard logs a warning.",
            "The guard cannot tell them from a transaction that the procedure has left open."),
    COMMITTING_PROCEDURE(
            Effect.REFUSED,
            "A procedure that commits is rejected where its session cannot hold the resource's advisory lock, as behind"
                    + " a pooler.",
            "Its later transactions would run without a check."),
    OPEN_AT_CLOSE(
            Effect.ROLLED_BACK,
            "`close()` rolls back a transaction that the pool would keep or commit, and may restore auto-commit."
                    + " The guard warns if that may undo a write which it has seen.",
            "The pool or the next borrower would commit it without a check."),
    EAGER_RESULTS(
            Effect.OTHER_ANSWER,
            "On R2DBC, a write in auto-commit runs even if you never read its result, where r2dbc-postgresql would"
                    + " not send a bound one. The results of one SQL string appear together, so a cancel at the first"
                    + " result stops none of its statements.",
            "The guard reads the results before its commit, and emits them after it."),
    UNSTORED_COUNT(
            Effect.NO_COUNT,
            "On R2DBC, a write in auto-commit emits only the error if its commit fails, as for a deferred"
                    + " constraint. r2dbc-postgresql can emit the count before that error.",
            "The guard reports no count for rows that are not stored."),
    READ_ONLY_ON_THE_PRIMARY(
            Effect.OTHER_MODE,
            "On JDBC, `setReadOnly(true)` has no effect under a lease if the driver would move to a replica for it, or"
                    + " if the guard cannot tell. Such a transaction accepts writes.",
            "A replica may lack the previous holder's last write."),
    CAST(
            Effect.OTHER_ANSWER,
            "A cast of a connection, statement or result to a driver class throws `ClassCastException`. On JDBC, so"
                    + " does a cast to one of the driver's interfaces. Call `unwrap` there, as behind a pool. On"
                    + " R2DBC, cast to the driver's interface.",
            "The guard must see each call that can send, so it hands out proxies, which cannot extend a class."),
    DIAGNOSTICS(
            Effect.OTHER_ANSWER,
            "On MySQL and MariaDB, `SHOW WARNINGS` is empty after a write in auto-commit. `ROW_COUNT()` and"
                    + " `FOUND_ROWS()` can be rejected there. The same holds for the first statement after a"
                    + " deadlock.",
            "The check before the commit replaces them. The statement's own count and `getWarnings()` remain."),
    AUTO_COMMIT_AFTER_BEGIN(
            Effect.OTHER_MODE,
            "On MySQL and MariaDB, `@@autocommit` is 0 after a `BEGIN` and during a checked stream, and a savepoint"
                    + " begins a transaction. In that state, your `commit()`, `rollback()`, `setSavepoint()` or"
                    + " `setAutoCommit(true)` reaches the server, where the plain driver would ignore the call or throw. Connector/J with"
                    + " `useLocalTransactionState` also sends these calls after an error, and MariaDB's driver behind"
                    + " an open cursor. This matters only if your code relies on such a call having no effect.",
            "DDL or a deadlock would otherwise return the session to auto-commit, where nothing is checked."),
    AUTO_COMMIT_AS_TEXT(
            Effect.OTHER_MODE,
            "On MySQL and MariaDB, `SET autocommit` also changes the driver's own mode. If a procedure turns"
                    + " auto-commit off, the session returns to auto-commit as soon as no transaction is open. Later"
                    + " statements are then stored, where the plain session would wait for a commit.",
            "The guard must know whether the next statement commits on its own."),
    EARLY_BEGIN(
            Effect.OTHER_MODE,
            "Without auto-commit, a statement begins the transaction even if it fails before it reaches a table. On"
                    + " MySQL and MariaDB, so does the start of a procedure. The isolation level and the read-only"
                    + " mode of that transaction are then fixed, and an attempt to change them fails. A statement"
                    + " that the guard rejects can fix them too.",
            "The guard's check needs a transaction."),
    PENDING_MODE(
            Effect.OTHER_MODE,
            "An isolation level or read-only mode that you set for \"the next transaction\" can be used up earlier"
                    + " than on the plain driver: by a checked statement that fails, and on MySQL and MariaDB also by"
                    + " a commit, by a statement that touches no table, or by a `BEGIN` statement in the first"
                    + " transaction of an R2DBC connection that was handed out without auto-commit. The setting ends"
                    + " with its transaction, even where the server or the driver would keep it after"
                    + " `setAutoCommit(true)`. Set it directly before the first statement of the transaction that"
                    + " needs it.",
            "The guard's check needs a transaction, which uses up an earlier setting."),
    REPORTED_LEVEL(
            Effect.OTHER_MODE,
            "On R2DBC, `getTransactionIsolationLevel()` can keep reporting the level of a transaction that an SQL"
                    + " statement has ended, or whose commit has failed. The server uses the right level.",
            "Only the driver's own commit or rollback resets that answer, and the driver skips both if no transaction"
                    + " is open.");

    /** The way in which the contract lets a call differ. */
    enum Effect {
        /** A stale holder's call may write, if its connection is in auto-commit. */
        UNCHECKED,
        /** The guard may refuse a valid holder's call. The other calls then behave as if it had not been made. */
        REFUSED,
        /** A valid holder's call may fail with a deadlock and without a count, and then must have had no effect. */
        FAILS_WHOLE,
        /** A call that fails on the bare driver too may report its failed transaction. The other calls must agree. */
        OTHER_ERROR,
        /** A valid holder's call that fails as on the bare driver may lack the count before its error. */
        NO_COUNT,
        /** A valid holder's connection may lose its open transaction at the close, and return in auto-commit. */
        ROLLED_BACK,
        /** A valid holder's call may get another answer. The data and all other calls stay the same. */
        OTHER_ANSWER,
        /**
         * A call that meets a transaction may change what later calls report. The sequence must agree without that
         * call, and its data must not differ in silence.
         */
        OTHER_MODE,
        /** Like {@link #OTHER_MODE}, but the guard has warned, so the data may differ too. */
        WARNED
    }

    final Effect effect;
    final String difference;
    final String reason;

    Accepted(Effect effect, String difference, String reason) {
        this.effect = effect;
        this.difference = difference;
        this.reason = reason;
    }

    /** Tells whether the entry lets a call fail on a connection with a transaction, or on one in auto-commit. */
    boolean appliesTo(boolean isInTransaction) {
        return switch (this) {
            case STATEMENT_BEHIND_AN_END, EARLIER_TRANSACTION, PREPARED_SWITCH -> isInTransaction;
            case ROLLBACK_BEHIND_A_WRITE, WHOLE_BATCH -> !isInTransaction;
            default -> true;
        };
    }
}
