package io.reactivelock.sql.internal;

import reactor.util.Loggers;

/** Reports the rollback of a transaction that an earlier borrower has left open on a pooled connection. (E5) */
public final class ForeignTransactions {

    private ForeignTransactions() {}

    /** Warns each time, because auto-commit writes that have joined the transaction were reported as successful. */
    public static void warnOfRollback() {
        Loggers.getLogger(ForeignTransactions.class)
                .warn("The pool handed out a connection with an open transaction, which is now rolled back. Any write"
                        + " that has joined that transaction is lost. Commit or roll back before you close a"
                        + " connection, also after a cancellation");
    }
}
