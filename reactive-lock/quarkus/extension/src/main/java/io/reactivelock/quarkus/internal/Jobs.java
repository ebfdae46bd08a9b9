package io.reactivelock.quarkus.internal;

import io.quarkus.runtime.configuration.DurationConverter;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.recipes.internal.JobMethod;
import io.reactivelock.recipes.internal.Periods;
import io.reactivelock.recipes.internal.ScheduledJob;
import io.reactivelock.shared.internal.RunningCalls;
import io.reactivelock.shared.internal.Texts;
import jakarta.annotation.Priority;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Shutdown;
import jakarta.inject.Singleton;
import jakarta.interceptor.Interceptor;
import java.lang.annotation.Annotation;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/** The application's {@link Locked#oncePerPeriod} methods. */
@Singleton
class Jobs {
    private static final Logger LOG = Loggers.getLogger(Locked.class);

    private final RunningCalls running = new RunningCalls();
    private final Disposable.Composite registrations = Disposables.composite();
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
        if (locks.notes().isEmpty()) {
            throw new IllegalStateException("oncePerPeriod on " + method.name() + " needs a store with notes to record"
                    + " each run; choose one from docs/stores/README.md");
        }
        ScheduledJob.Host host = new ScheduledJob.Host(
                settings.instance(),
                () -> isClosing,
                failure ->
                        failure instanceof FencingGuardException e && e.kind() != FencingGuardException.Kind.PERMANENT);
        LockRequest request = method.locksFor(new Object[0]).request(0);
        ScheduledJob schedule = ScheduledJob.annotated(
                locks, request, periods, host, method.annotations().map(Annotation::annotationType));
        registrations.add(schedule.register());
        return new JobMethod(method.name(), LOG, schedule, running);
    }

    /** Skips further triggers, and waits for the running jobs, because no instance will repeat their periods. */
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
