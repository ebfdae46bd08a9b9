package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.mysql.internal.MySqlSchema;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Chooses between an optional {@code fencing_guard_quick_*} procedure and the general procedures that it replaces. A
 * shortcut costs the server less, but an older schema can lack it, or the user may not execute it. Both are safe, so a
 * wrong choice only costs time. A shortcut that was found missing is not tried again until {@link #refresh} finds it.
 * All connections of a guard share one instance. Thread-safe.
 */
final class MySqlShortcuts {
    private static final Logger LOG = Loggers.getLogger(MySqlShortcuts.class);

    private final MySqlErrors errors;
    private final Set<String> missing = ConcurrentHashMap.newKeySet();

    MySqlShortcuts(MySqlErrors errors) {
        this.errors = errors;
    }

    /**
     * Sends the shortcut, or else the general call. The server rejects a missing procedure before anything has changed.
     * The shortcut counts as missing only once the general call succeeds, because a session that the application has
     * switched to another database finds neither.
     */
    Mono<Reply> send(String procedure, Supplier<Mono<Reply>> shortcut, Supplier<Mono<Reply>> general) {
        if (missing.contains(procedure)) {
            return general.get();
        }
        return shortcut.get()
                .onErrorResume(errors::lacksShortcut, e -> general.get().doOnNext(reply -> addMissing(procedure)));
    }

    /**
     * Updates the missing shortcuts from the result of {@link MySqlSchema#EXISTING}. That happens in
     * {@code createSchema}, {@code verifySchema} and {@code enforce}.
     */
    void refresh(Collection<String> existing) {
        List<String> absent = MySqlSchema.missingShortcuts(existing);
        absent.forEach(this::addMissing);
        missing.retainAll(absent);
    }

    private void addMissing(String procedure) {
        if (missing.isEmpty()) {
            LOG.info("The procedures fencing_guard_quick_* are missing or not granted to this user, so the guard uses"
                    + " slower ones. To add them, run createSchema() or its SQL script, and grant EXECUTE on them");
        }
        missing.add(procedure);
    }
}
