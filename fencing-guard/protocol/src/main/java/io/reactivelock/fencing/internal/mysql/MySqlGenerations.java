package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.mysql.internal.MySqlSchema;
import java.util.Collection;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.Loggers;

/**
 * The choice between today's procedures and those of the previous release. An application can get a new jar before its
 * migration runs the new script. It then works as that release did, with a warning, and looks for today's procedures
 * once a minute. It fails instead if an administrator has forbidden the ending of sessions, because the earlier
 * procedures ignore that switch. Thread-safe.
 */
final class MySqlGenerations {
    private static final String OUTDATED = "The guard's newest procedures are missing or not granted to this user, so"
            + " it uses those of an earlier release. With them, your procedures run inside a transaction, and a write"
            + " with a token that was never advanced does not stop an earlier holder's procedure. Run createSchema()"
            + " or its SQL script, and grant EXECUTE on the new procedures";

    private static final long NEXT_LOOK_SECONDS = 60;

    private final MySqlErrors errors;

    /** The time at which today's procedures were last missed, or null while they are taken to exist. */
    private volatile @Nullable Long missedAt;

    MySqlGenerations(MySqlErrors errors) {
        this.errors = errors;
    }

    /**
     * Sends one of the two calls. The server refuses a missing procedure before anything has changed, so the released
     * call can follow it. That call must succeed before today's procedures count as missing: a session that an
     * application has left in another database finds neither.
     */
    <T> Mono<T> send(MonitoredSession<?> link, Supplier<Mono<T>> current, Supplier<Mono<T>> released) {
        Long missed = missedAt;
        if (missed != null && now() - missed < NEXT_LOOK_SECONDS) {
            return released.get();
        }
        return current.get()
                .doOnSuccess(found -> missedAt = null)
                .onErrorResume(
                        errors::lacksGeneration,
                        missing -> MySqlDialect.forbidsEnding(link, errors)
                                .flatMap(forbids -> forbids
                                        ? Mono.error(missing)
                                        : released.get().doOnSuccess(sent -> noteMissing())));
    }

    /** Learns from a reply of {@link MySqlSchema#EXISTING}. */
    void learnFrom(Collection<String> existing) {
        if (MySqlSchema.hasSecondGeneration(existing)) {
            missedAt = null;
        } else {
            noteMissing();
        }
    }

    private void noteMissing() {
        if (missedAt == null) {
            Loggers.getLogger(MySqlGenerations.class).warn(OUTDATED);
        }
        missedAt = now();
    }

    private static long now() {
        return TimeUnit.NANOSECONDS.toSeconds(Schedulers.immediate().now(TimeUnit.NANOSECONDS));
    }
}
