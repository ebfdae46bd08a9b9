package io.reactivelock.fencing.internal.mysql;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import reactor.util.Loggers;

/** The warnings about statements that cannot behave as on the bare driver. A guard logs each once. Thread-safe. */
final class MySqlWarnings {
    private final Set<String> logged = ConcurrentHashMap.newKeySet();

    /** Warns that a statement in auto-commit runs inside a transaction of the guard. */
    void hidden(String reason) {
        once("Procedures and scripts under a lock run inside a transaction of the guard, because " + reason
                + ". A ROLLBACK or a failure in them can undo writes that auto-commit would have kept, and the guard"
                + " commits what they leave open unless it sees their BEGIN. Let each of them begin and end its own"
                + " transaction");
    }

    /** Warns that the guard has kept a transaction open which the bare session may not have. */
    void keptOpen() {
        once("A procedure or script under a lock has ended the transaction that your code began, and has then gone on."
                + " The guard cannot tell whether it has left a transaction of its own, so the later statements wait"
                + " for your commit. Commit after such a call, or let it end with its COMMIT");
    }

    private void once(String message) {
        if (logged.add(message)) {
            Loggers.getLogger(MySqlWarnings.class).warn(message);
        }
    }
}
