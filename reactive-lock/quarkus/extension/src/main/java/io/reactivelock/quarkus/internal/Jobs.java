package io.reactivelock.quarkus.internal;

import io.quarkus.runtime.configuration.DurationConverter;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.recipes.internal.ExtraTriggers;
import io.reactivelock.recipes.internal.JobMethod;
import io.reactivelock.recipes.internal.Periods;
import io.reactivelock.recipes.internal.ScheduledJob;
import io.reactivelock.shared.internal.RunningCalls;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.shared.internal.framework.LockedAttributes;
import jakarta.annotation.Priority;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Shutdown;
import jakarta.enterprise.event.Startup;
import jakarta.inject.Singleton;
import jakarta.interceptor.Interceptor;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/** The application's {@link Locked#oncePerPeriod} and {@link Locked#period} methods. */
@Singleton
class Jobs {
    private static final Logger LOG = Loggers.getLogger(Locked.class);

    private final RunningCalls running = new RunningCalls();
    private final Disposable.Composite registrations = Disposables.composite();
    private final Map<LockedMethod, Flux<Long>> extraTriggers = new ConcurrentHashMap<>();
    private final Settings settings;
    private volatile boolean isClosing;

    Jobs(Settings settings) {
        this.settings = settings;
    }

    /** Returns null if the method's schedule is turned off. */
    @Nullable
    JobMethod register(LockedMethod method, LockClient locks) {
        Periods periods = SchedulePeriods.of(method.source(), settings);
        if (periods == null) {
            return null;
        }
        LockedAttributes attributes = method.attributes();
        LockRequest request = method.locksFor(new Object[0]).request(0);
        ScheduledJob schedule = ScheduledJob.annotated(
                locks, request, periods, host(method, locks), attributes.attempts(), attributes.isRetried());
        registrations.add(schedule.register());
        if (attributes.catchUp() || attributes.attempts() > 1) {
            extraTriggers.put(method, ExtraTriggers.of(schedule, attributes.catchUp()));
        }
        return new JobMethod(method.name(), LOG, schedule, running);
    }

    /** Returns a factory for the jobs of a {@link Locked#period} method, which takes a lock and the text of a period. */
    BiFunction<LockRequest, String, JobMethod> withGivenPeriods(LockedMethod method, LockClient locks) {
        ScheduledJob.Host host = host(method, locks);
        int attempts = method.locked().attempts();
        return (request, period) ->
                new JobMethod(method.name(), LOG, ScheduledJob.given(locks, request, period, host, attempts), running);
    }

    private ScheduledJob.Host host(LockedMethod method, LockClient locks) {
        if (locks.notes().isEmpty()) {
            throw new IllegalStateException("The job " + method.name() + " needs a store with notes to record each run;"
                    + " choose one from docs/stores/README.md");
        }
        return new ScheduledJob.Host(
                settings.get("quarkus.application.name", ""), settings.instance(), () -> isClosing);
    }

    /** Follows the scheduler, the application's observers and the schemas. A paused job catches up when it resumes. */
    void start(@Observes @Priority(Integer.MAX_VALUE) Startup event) {
        extraTriggers.forEach((method, periods) -> ScheduledInvocation.of(method.source())
                .ifPresent(invocation -> registrations.add(periods.delaySubscription(invocation.whenResumed())
                        .concatMap(
                                period -> invocation
                                        .call(period)
                                        .doOnError(e -> LOG.error("The job " + method.name() + " has failed", e))
                                        .onErrorComplete(),
                                0)
                        .subscribe())));
    }

    /** Skips further triggers, and waits for the running jobs, because their periods may not be repeated. */
    void stop(@Observes @Priority(Interceptor.Priority.PLATFORM_BEFORE) Shutdown event) {
        isClosing = true;
        Duration limit = DurationConverter.parseDuration(settings.get("quarkus.shutdown.timeout", "30s"));
        Mono<Void> warning = Mono.fromRunnable(() -> LOG.warn(
                "A job is still running after {}, and loses its lock; increase quarkus.shutdown.timeout",
                Texts.duration(limit)));
        BlockingCalls.awaitUninterruptibly(running.drain().timeout(limit, warning));
        registrations.dispose();
    }
}
