package io.reactivelock.spring.locked;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.internal.FixedPeriods;
import io.reactivelock.recipes.internal.OncePerPeriod;
import io.reactivelock.recipes.internal.Periods;
import io.reactivelock.spring.Locked;
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.ZoneId;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.Schedules;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import org.springframework.util.StringValueResolver;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Loggers;

/** The schedule of a {@link Locked#oncePerPeriod} method. Used only if {@code reactive-lock-recipes} is present. */
record PeriodicJob(Method method, Scheduled trigger, OncePerPeriod once, RunningCalls calls) {
    /**
     * Returns null if the cron trigger is disabled.
     *
     * @throws IllegalArgumentException if the trigger has no periods, or the store cannot record them
     */
    static @Nullable PeriodicJob of(
            Method method, LockClient locks, LockRequest request, StringValueResolver values, RunningCalls calls) {
        Set<Scheduled> triggers =
                AnnotatedElementUtils.getMergedRepeatableAnnotations(method, Scheduled.class, Schedules.class);
        if (triggers.size() != 1) {
            throw new IllegalArgumentException(
                    "oncePerPeriod needs exactly one @Scheduled annotation, but the method has " + triggers.size());
        }
        if (locks.notes().isEmpty()) {
            throw new IllegalArgumentException("oncePerPeriod needs a store with notes to record each run; choose one"
                    + " from docs/stores/README.md, or use onBusy = SKIP with holdAtLeast");
        }
        Scheduled trigger = triggers.iterator().next();
        Periods periods = periods(trigger, values);
        return periods == null
                ? null
                : new PeriodicJob(method, trigger, new OncePerPeriod(locks, request, periods), calls);
    }

    private static @Nullable Periods periods(Scheduled trigger, StringValueResolver values) {
        String cron = resolve(trigger.cron(), values);
        if (cron.equals(Scheduled.CRON_DISABLED)) {
            return null;
        }
        if (!cron.isBlank()) {
            String zone = resolve(trigger.zone(), values);
            return new CronPeriods(
                    CronExpression.parse(cron),
                    zone.isBlank()
                            ? ZoneId.systemDefault()
                            : StringUtils.parseTimeZoneString(zone).toZoneId());
        }
        if (trigger.fixedRate() >= 0) {
            return new FixedPeriods(
                    Duration.of(trigger.fixedRate(), trigger.timeUnit().toChronoUnit()));
        }
        String rate = resolve(trigger.fixedRateString(), values);
        if (rate.isBlank()) {
            throw new IllegalArgumentException("oncePerPeriod needs @Scheduled with cron or fixedRate, because"
                    + " fixedDelay and one-time tasks have no periods that all instances share");
        }
        DurationFormat.Unit unit =
                DurationFormat.Unit.fromChronoUnit(trigger.timeUnit().toChronoUnit());
        return new FixedPeriods(DurationFormatterUtils.detectAndParse(rate, unit));
    }

    private static String resolve(String attribute, StringValueResolver values) {
        return Objects.requireNonNullElse(values.resolveStringValue(attribute), "");
    }

    /** Subscribes to a locked call, or completes empty if the application is shutting down. */
    <T> Flux<T> unlessClosing(Publisher<T> call) {
        return Flux.defer(() -> calls.enter(false) ? Flux.from(call).doFinally(end -> calls.leave()) : Flux.empty());
    }

    /** Emits whether the method may run under this lease. */
    Mono<Boolean> claim(Lease lease) {
        return once.claim(lease);
    }

    /** Runs a reactive method if it can claim the period under the subscriber's lease. */
    <T> Flux<T> ifClaimed(Supplier<? extends Publisher<T>> work) {
        return Flux.usingWhen(
                Mono.deferContextual(context -> claim(Lease.current(context).orElseThrow()))
                        .filter(isClaimed -> isClaimed),
                claimed -> work.get(),
                claimed -> Mono.empty(),
                (claimed, error) -> Mono.fromRunnable(() -> warnOfUnfinishedRun(error)),
                claimed -> Mono.fromRunnable(() -> warnOfUnfinishedRun(null)));
    }

    /**
     * Logs a run that has used up its period. An outer {@code @Retryable} would hide the error, because its next attempt
     * is skipped and so succeeds.
     *
     * @param error null after a cancellation
     */
    void warnOfUnfinishedRun(@Nullable Throwable error) {
        Loggers.getLogger(Locked.class)
                .warn(
                        "Job {} {}. Its period counts as run, so only a retry inside the method can repeat the work",
                        ClassUtils.getQualifiedMethodName(method),
                        error == null ? "was cancelled" : "failed with " + error);
    }
}
