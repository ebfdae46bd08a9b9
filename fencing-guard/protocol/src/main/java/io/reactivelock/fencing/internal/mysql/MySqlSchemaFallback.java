package io.reactivelock.fencing.internal.mysql;

import io.reactivelock.fencing.internal.MonitoredSession;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.mysql.internal.MySqlSchema;
import java.util.Collection;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.Loggers;

/**
 * Falls back to the procedures of release 2026-12-31 while the current ones are missing or not granted, because an
 * application can be deployed before its migration runs. One missing procedure switches all calls, with one warning,
 * and a call after a minute tries the current procedure again. A call that finds its procedure missing fails instead if
 * an administrator has disabled session termination, because the older procedures ignore that setting. Calls within
 * that minute do not read the setting. All connections of a guard share one instance. Thread-safe.
 */
final class MySqlSchemaFallback {
    // Each older call takes the same parameters as its counterpart in MySqlFenceSql.
    static final String FENCE_OFF = MySqlFenceSql.RESTORING + "CALL fencing_guard_fence_off_2(UNHEX(?), ?, ?, ?)";
    static final String CHECK = MySqlFenceSql.RESTORING + "CALL fencing_guard_check(UNHEX(?), ?, UNHEX(?), ?, ?)";
    static final String BEGIN = "CALL fencing_guard_begin(UNHEX(?), ?, UNHEX(?), ?, ?, ?, UNHEX(?))";

    private static final String OUTDATED = "The guard's newest procedures are missing or not granted to this user, so"
            + " it uses those of an earlier release. With them, your procedures run inside a transaction, and a write"
            + " with a token that was never advanced does not stop an earlier holder's procedure. Run createSchema()"
            + " or its SQL script, and grant EXECUTE on the new procedures";

    private static final long RETRY_SECONDS = 60;

    private final MySqlErrors errors;

    /** When a current procedure was last found missing, in seconds, or null while they are assumed to exist. */
    private volatile @Nullable Long missedAt;

    MySqlSchemaFallback(MySqlErrors errors) {
        this.errors = errors;
    }

    /** Sends a call, or else one of this class's older calls with the same parameters. */
    Mono<Reply> send(MonitoredSession<?> session, Sql call, String olderSql) {
        return send(session, () -> session.send(call), () -> session.send(call.withText(olderSql)));
    }

    /**
     * Sends the current call, or else the older one. The server rejects a missing procedure before anything has
     * changed. The procedures count as missing only once the older call succeeds, because a session that the
     * application has switched to another database finds neither.
     */
    <T> Mono<T> send(MonitoredSession<?> session, Supplier<Mono<T>> current, Supplier<Mono<T>> older) {
        Long missed = missedAt;
        if (missed != null && now() - missed < RETRY_SECONDS) {
            return older.get();
        }
        return current.get()
                .doOnSuccess(found -> missedAt = null)
                .onErrorResume(
                        errors::needsFallback,
                        missing -> MySqlSessionKiller.isTerminationDisabled(session, errors)
                                .flatMap(forbids -> forbids
                                        ? Mono.error(missing)
                                        : older.get().doOnSuccess(sent -> noteMissing())));
    }

    /** Turns the fallback on or off, according to the result of {@link MySqlSchema#EXISTING}. */
    void refresh(Collection<String> existing) {
        if (MySqlSchema.hasSecondGeneration(existing)) {
            missedAt = null;
        } else {
            noteMissing();
        }
    }

    private void noteMissing() {
        if (missedAt == null) {
            Loggers.getLogger(MySqlSchemaFallback.class).warn(OUTDATED);
        }
        missedAt = now();
    }

    private static long now() {
        return TimeUnit.NANOSECONDS.toSeconds(Schedulers.immediate().now(TimeUnit.NANOSECONDS));
    }
}
