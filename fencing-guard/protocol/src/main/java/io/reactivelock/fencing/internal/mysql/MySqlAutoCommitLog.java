package io.reactivelock.fencing.internal.mysql;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import reactor.util.Loggers;

/**
 * Logs warnings when a procedure or script on a fenced connection may behave differently than in the plain driver's
 * auto-commit mode. Each general cause is logged once per guard, and each affected call every time. Thread-safe.
 */
final class MySqlAutoCommitLog {
    private final Set<String> reasons = ConcurrentHashMap.newKeySet();

    /**
     * Warns, once for each reason, that procedures and scripts in auto-commit run inside a transaction of the guard.
     */
    void hidden(String reason) {
        if (reasons.add(reason)) {
            warn("Procedures and scripts under a lock run inside a transaction of the guard, because " + reason
                    + ". A ROLLBACK or a failure in them can undo writes that auto-commit would have kept, and the"
                    + " guard commits what they leave open unless it sees their BEGIN. Let each of them begin and end"
                    + " its own transaction");
        }
    }

    /** Warns that a procedure or script may have had another effect than in real auto-commit mode. */
    static void mayDiffer(String description) {
        warn(description
                + ": a procedure or script has ended the guard's transaction in a way that can store other rows than"
                + " auto-commit. It has rolled back without a BEGIN, or has gone on after its COMMIT. Check its writes,"
                + " and let it begin with START TRANSACTION and end with its COMMIT");
    }

    /** Warns that the guard has kept a transaction open which the plain session may not have. */
    static void keptOpen(String description) {
        warn(description
                + ": a procedure or script has ended the transaction that your code began, and has then gone on. The"
                + " guard cannot tell whether it has left a transaction of its own, so the later statements wait for"
                + " your commit. Commit after such a call, or let it end with its COMMIT");
    }

    private static void warn(String message) {
        Loggers.getLogger(MySqlAutoCommitLog.class).warn(message);
    }
}
