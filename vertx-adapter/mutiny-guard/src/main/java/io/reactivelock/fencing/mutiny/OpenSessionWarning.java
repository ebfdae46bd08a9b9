package io.reactivelock.fencing.mutiny;

import io.reactivelock.mutiny.internal.Caller;
import io.reactivelock.mutiny.internal.SessionState;
import java.util.concurrent.atomic.AtomicBoolean;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Warns once if a guard borrows a connection for a caller whose Hibernate session already has one. The call still runs,
 * because the session may use another pool. Thread-safe.
 */
final class OpenSessionWarning {
    private final Logger log = Loggers.getLogger(MutinyFencingGuard.class);
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    void check(Caller caller) {
        if (!hasWarned.get()) {
            caller.sessionState()
                    .filter(state -> state == SessionState.OPEN)
                    .subscribe(
                            open -> warn("The guard was called while " + SessionState.OPEN_SESSION_ADVICE
                                    + ". Ignore this warning if the guard has its own pool"),
                            failure -> warn("Cannot tell whether a Hibernate session is open: " + failure));
        }
    }

    private void warn(String message) {
        if (!hasWarned.getAndSet(true)) {
            log.warn(message);
        }
    }
}
