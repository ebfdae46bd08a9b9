package io.reactivelock.fencing.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.cleanup.CleanupRules;
import io.reactivelock.fencing.internal.cleanup.FenceRefresh;
import io.reactivelock.fencing.internal.fence.CleanupSql;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Runs a guard's {@link FenceCleanup} and {@link FenceRefresh} in the background. The guard's calls trigger the first,
 * and the renewals of leases the second, so the guard has no timer to stop. Thread-safe. (E19)
 *
 * <p>The time of the floor row says when any instance last finished a cleanup, so the next process continues an
 * interrupted one. No lock is needed, because two cleanups at once are harmless.
 */
final class AutomaticCleanup {
    private static final Logger LOG = Loggers.getLogger("io.reactivelock.fencing.cleanup");
    private static final Duration CHECK_INTERVAL = Duration.ofHours(1);
    private static final Duration PERIOD = Duration.ofDays(1);

    private final CallRunner<?> runner;
    private final CleanupSql sql;
    private final Duration age;
    private final boolean needsTimestamps;
    private final FenceRefresh refresh;
    private final boolean sharesConnection;
    private final AtomicLong nextCheck = new AtomicLong(now());
    private final AtomicBoolean hasLoggedOtherTokens = new AtomicBoolean();
    private final AtomicBoolean hasFailed = new AtomicBoolean();
    private final AtomicBoolean hasLoggedPermanentFailure = new AtomicBoolean();

    AutomaticCleanup(Object pool, CallRunner<?> runner, CleanupSql sql) {
        this.runner = runner;
        this.sql = sql;
        this.age = runner.options().cleanupAge().orElse(CleanupRules.DEFAULT_AGE);
        this.needsTimestamps = runner.options().cleanupAge().isEmpty();
        this.refresh = new FenceRefresh(runner.options(), this::refresh);
        // Spring's sources of this name would hand a background task the connection of an open transaction.
        this.sharesConnection = pool.getClass().getName().contains(".SingleConnection");
    }

    private static long now() {
        return Schedulers.immediate().now(TimeUnit.NANOSECONDS);
    }

    /** Starts a cleanup if one may be due. The token's advance must have committed, or no fence may count as young. */
    void onAccepted(FencingToken token) {
        long due = nextCheck.get();
        long now = now();
        if (now - due < 0 || !nextCheck.compareAndSet(due, now + CHECK_INTERVAL.toNanos()) || sharesConnection) {
            return;
        }
        refresh.start();
        if (needsTimestamps && !CleanupRules.isTimestamp(token.value())) {
            logOtherTokens();
        } else if (!age.isZero()) {
            isDue().flatMap(isDue -> isDue ? clean() : Mono.empty()).subscribe(this::logDeleted, this::logFailure);
        }
    }

    /** A failure is no warning, because a short program may close its pool right after its only call. */
    private Mono<Boolean> isDue() {
        long period = Collections.min(List.of(age, PERIOD)).toSeconds();
        return runner.query("check for old fences", session -> session.withRow(session.send(sql.countFloor(period))))
                .map(reply -> reply.number() > 0)
                .doOnError(e -> LOG.info("Could not check whether a cleanup of old fences is due: " + e))
                .onErrorComplete();
    }

    private Mono<Long> clean() {
        FenceCleanup cleanup = new FenceCleanup(runner, sql, age);
        return cleanup.requirePrivilege()
                .then(needsTimestamps ? cleanup.hasOnlyTimestamps() : Mono.just(true))
                .flatMap(isSafe ->
                        isSafe ? cleanup.runBelowYoungFences() : Mono.<Long>fromRunnable(this::logOtherTokens))
                .singleOptional()
                .flatMap(count -> cleanup.recordEnd().then(Mono.justOrEmpty(count)));
    }

    private void logDeleted(long count) {
        LOG.info("Deleted {} fences older than {}", count, Texts.duration(age));
    }

    private void logOtherTokens() {
        if (!hasLoggedOtherTokens.getAndSet(true)) {
            LOG.info("Old fences are kept, because some tokens are not timestamps. If all tokens of this database come"
                    + " from one rising counter, as in ZooKeeper or etcd, set the guard's cleanup age");
        }
    }

    /** The first failure is a warning only if a grant is missing, because a short program may have closed its pool. */
    private void logFailure(Throwable failure) {
        boolean isPermanent =
                failure instanceof FencingGuardException own && own.kind() == FencingGuardException.Kind.PERMANENT;
        if (!hasFailed.getAndSet(true) && !String.valueOf(failure.getMessage()).contains(sql.grants())) {
            LOG.info("Fence cleanup was interrupted, and a later call will continue it: " + failure);
        } else if (!isPermanent || !hasLoggedPermanentFailure.getAndSet(true)) {
            LOG.warn("Fence cleanup failed, and will be tried again: " + failure);
        }
    }

    /**
     * Finds the fences by their tokens, which may have advanced any resource. Each has its own transaction, which thus
     * cannot deadlock with a write, and whose failure does not stop the others.
     */
    private Mono<Void> refresh(List<FencingToken> tokens, Duration minAge) {
        CleanupSteps steps = new CleanupSteps(runner, sql, "refresh of the fences of held locks");
        String values =
                tokens.stream().map(token -> String.valueOf(token.value())).collect(Collectors.joining(","));
        Function<String, Mono<String>> next = after -> steps.query(sql.nextWithToken(values, minAge.toSeconds(), after))
                .map(Reply::text)
                .filter(name -> !name.isEmpty());
        return next.apply("")
                .expand(next)
                .concatMapDelayError(name -> steps.run(session -> session.send(sql.refresh(name))))
                .then();
    }
}
