package io.reactivelock.fencing.internal;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.postgresql.internal.FenceErrors.Stage;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/**
 * Deletes old fences for all drivers and databases. Immutable. (E19)
 *
 * <p>It calls the same routines as the operators' cleanup procedure, but runs the loop itself, with one transaction on
 * a newly borrowed connection for each step. A single call would keep its connection for minutes, exceed statement and
 * socket timeouts, and continue on the server after the application has stopped.
 */
public final class FenceCleanup {
    private static final Duration MIN_AGE = Duration.ofMinutes(1);
    private static final Duration MAX_AGE = Duration.ofDays(36_500);

    /** Replaces the reply timeout, because a step can scan the whole table. Dead connections are still detected. */
    private static final Duration STEP_TIMEOUT = Duration.ofHours(1);

    private final CallRunner<?> runner;
    private final CleanupSql sql;
    private final long ageSeconds;
    private final String description;

    FenceCleanup(CallRunner<?> runner, CleanupSql sql, Duration age) {
        requireAge(age);
        this.runner = runner;
        this.sql = sql;
        this.ageSeconds = age.plusNanos(999_999_999).toSeconds();
        this.description = "deletion of fences older than " + Texts.duration(age);
    }

    /** Rejects an age that probably has the wrong unit. */
    public static void requireAge(Duration age) {
        Objects.requireNonNull(age, "age");
        if (age.compareTo(MIN_AGE) < 0 || age.compareTo(MAX_AGE) > 0) {
            throw new IllegalArgumentException("age must be 1 minute to 36500 days, and longer than any lock is held,"
                    + " but was " + Texts.duration(age));
        }
    }

    /** Emits the number of deleted fences. A missing privilege fails the first run, even if no fence is old yet. */
    Mono<Long> run() {
        return step(session -> session.send(sql.probe()).then(session.sendWithoutTimeout(sql.begin(ageSeconds))))
                .map(Reply::number)
                .flatMap(upTo -> upTo == 0 ? Mono.just(0L) : deleteUpTo(upTo));
    }

    private Mono<Long> deleteUpTo(long upTo) {
        return batch(upTo, "")
                .expand(done -> done.lastName().isEmpty() ? Mono.empty() : batch(upTo, done.lastName()))
                .reduce(0L, (sum, done) -> sum + done.deleted());
    }

    private Mono<Batch> batch(long upTo, String after) {
        return step(session -> session.sendWithoutTimeout(sql.batch(ageSeconds, upTo, after)))
                .map(reply -> reply.text().split(":", 2))
                .map(parts -> new Batch(Long.parseLong(parts[0]), parts[1]));
    }

    private Mono<Reply> step(Function<MonitoredSession<?>, Mono<Reply>> call) {
        GuardTransaction.Plan plan = runner.dialect().unfenced(description, Isolation.READ_COMMITTED);
        return runner.run(plan, transaction -> {
                    MonitoredSession<?> session = transaction.monitored();
                    return session.withRow(call.apply(session)).onErrorMap(this::translate);
                })
                .timeout(STEP_TIMEOUT, Mono.error(this::timedOut));
    }

    private Throwable translate(Throwable error) {
        if (!sql.lacksPrivilege(error)) {
            return runner.dialect().translateGuardError(description, Stage.OPEN, error);
        }
        String message = description + ": " + error.getMessage() + "; have an administrator run " + sql.grants();
        return new FencingGuardException(Kind.PERMANENT, message, error);
    }

    private FencingGuardException timedOut() {
        String message = description + ": a step took longer than " + Texts.duration(STEP_TIMEOUT) + "; try again";
        return new FencingGuardException(Kind.TRANSIENT, message, null);
    }

    private record Batch(long deleted, String lastName) {}
}
