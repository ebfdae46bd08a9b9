package io.reactivelock.fencing.internal;

import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.cleanup.CleanupRules;
import io.reactivelock.fencing.internal.fence.CleanupSql;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import reactor.core.publisher.Mono;

/**
 * Deletes old fences for all drivers and databases. Immutable. (E19)
 *
 * <p>It deletes with the same routines as the operators' cleanup procedure, but runs the loop itself, with one transaction on
 * a newly borrowed connection for each step. A single call would keep its connection for minutes, exceed statement and
 * socket timeouts, and continue on the server after the application has stopped.
 */
final class FenceCleanup {
    private final CleanupSteps steps;
    private final CleanupSql sql;
    private final long ageSeconds;

    FenceCleanup(CallRunner<?> runner, CleanupSql sql, Duration age) {
        CleanupRules.requireAge(age);
        this.steps = new CleanupSteps(runner, sql, "deletion of fences older than " + Texts.duration(age));
        this.sql = sql;
        this.ageSeconds = age.plusNanos(999_999_999).toSeconds();
    }

    /** Fails for a user who may not delete fences. */
    Mono<Void> requirePrivilege() {
        return steps.run(session -> session.send(sql.probe())).then();
    }

    /** Records in the floor row that a cleanup has ended. */
    Mono<Void> recordEnd() {
        return steps.run(session -> session.send(sql.refresh(""))).then();
    }

    /** Emits whether all fences have a timestamp as their token. */
    Mono<Boolean> hasOnlyTimestamps() {
        return steps.query(sql.countOutside(CleanupRules.MIN_TIMESTAMP, CleanupRules.MAX_TIMESTAMP))
                .map(reply -> reply.number() == 0);
    }

    /** Emits the number of deleted fences. A missing privilege fails the first run, even if no fence is old yet. */
    Mono<Long> run() {
        return steps.run(session -> session.send(sql.probe())
                        .then(session.withRow(session.sendWithoutTimeout(sql.begin(ageSeconds)))))
                .map(Reply::number)
                .flatMap(upTo -> upTo == 0 ? Mono.just(0L) : deleteUpTo(upTo));
    }

    /**
     * Like {@link #run}, but keeps the floor below all recent timestamps, and leaves its time alone. The refreshed
     * fence of a lease that has outlasted the age does not count, or it would keep all later fences. The floor row must
     * exist.
     */
    Mono<Long> runBelowYoungFences() {
        return steps.query(sql.highestBelowYoung(ageSeconds))
                .map(Reply::number)
                .flatMap(upTo -> upTo == 0
                        ? Mono.just(0L)
                        : steps.run(session -> session.send(sql.raiseFloor(upTo)))
                                .then(deleteUpTo(upTo)));
    }

    private Mono<Long> deleteUpTo(long upTo) {
        return batch(upTo, "")
                .expand(done -> done.lastName().isEmpty() ? Mono.empty() : batch(upTo, done.lastName()))
                .reduce(0L, (sum, done) -> sum + done.deleted());
    }

    private Mono<Batch> batch(long upTo, String after) {
        return steps.query(sql.batch(ageSeconds, upTo, after))
                .map(reply -> reply.text().split(":", 2))
                .map(parts -> new Batch(Long.parseLong(parts[0]), parts[1]));
    }

    private record Batch(long deleted, String lastName) {}
}
