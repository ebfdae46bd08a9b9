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
 * The choice between a shortcut and the general procedure with the same effect. A shortcut costs the server less, but
 * a migrated schema can lack it, and a user can have the right to call only the older procedures. Both forms keep every
 * rule, so a wrong choice only costs time. Thread-safe.
 */
final class MySqlShortcuts {
    private static final Logger LOG = Loggers.getLogger(MySqlShortcuts.class);

    private final MySqlErrors errors;
    private final Set<String> missing = ConcurrentHashMap.newKeySet();

    MySqlShortcuts(MySqlErrors errors) {
        this.errors = errors;
    }

    /**
     * Sends one of the two calls. The server refuses a missing procedure before anything has changed, so the general
     * call can follow it. That call must succeed before the shortcuts count as missing: a session that an application
     * has left in another database finds neither.
     */
    Mono<Reply> send(String procedure, Supplier<Mono<Reply>> shortcut, Supplier<Mono<Reply>> general) {
        if (missing.contains(procedure)) {
            return general.get();
        }
        return shortcut.get()
                .onErrorResume(errors::lacksShortcut, e -> general.get().doOnNext(reply -> addMissing(procedure)));
    }

    /** Learns from a reply of {@link MySqlSchema#EXISTING}, which also shows shortcuts that were added later. */
    void learnFrom(Collection<String> existing) {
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
