package io.reactivelock.quarkus.internal;

import io.quarkus.arc.ClientProxy;
import io.reactivelock.LockClient;
import io.reactivelock.recipes.internal.JobMethod;
import io.reactivelock.shared.internal.framework.AnnotatedLocks;
import jakarta.enterprise.inject.Instance;
import jakarta.inject.Singleton;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Combines each locked method with its client, guard and schedule. */
@Singleton
class LockedCalls {
    private final Map<Method, PreparedCall> calls = new ConcurrentHashMap<>();
    private final Settings settings;
    private final LockUsage usage;
    private final Jobs jobs;
    private final Schemas schemas;
    private final Instance<LockClient> client;
    private final Instance<UniCall.Fence> sessions;
    private final Instance<JtaFence> jta;
    private final Instance<BlockingCall.Preparation> preparation;

    /** Runs a method's body under its locks. */
    interface Call {
        @Nullable
        Object invoke(Supplier<CallLocks> names, Callable<?> body) throws Exception;
    }

    LockedCalls(
            Settings settings,
            LockUsage usage,
            Jobs jobs,
            Schemas schemas,
            Instance<LockClient> client,
            Instance<UniCall.Fence> sessions,
            Instance<JtaFence> jta,
            Instance<BlockingCall.Preparation> preparation) {
        this.settings = settings;
        this.usage = usage;
        this.jobs = jobs;
        this.schemas = schemas;
        this.client = client;
        this.sessions = sessions;
        this.jta = jta;
        this.preparation = preparation;
    }

    /** Rejects a method that the build has not validated. Quarkus also intercepts static methods outside beans. */
    PreparedCall of(Method method) {
        return calls.computeIfAbsent(method, first -> {
            if (!usage.methods().contains(method)) {
                throw new IllegalStateException("@Locked on " + LockedMethod.nameOf(method)
                        + ": it must be declared directly on an instance method of a CDI bean");
            }
            schemas.fencePools();
            LockedMethod parsed = LockedMethod.of(method, settings.defaults);
            return new PreparedCall(parsed, create(parsed), schemas);
        });
    }

    private Call create(LockedMethod method) {
        LockClient locks = ClientProxy.unwrap(client.get());
        validate(method, locks);
        if (method.attributes().hasPeriod()) {
            return new GivenPeriodCall(
                    method,
                    GivenPeriodCall.periodOf(method),
                    jobs.withGivenPeriods(method, locks).andThen(job -> create(method, locks, job)));
        }
        return create(method, locks, method.locked().oncePerPeriod() ? jobs.register(method, locks) : null);
    }

    private Call create(LockedMethod method, LockClient locks, @Nullable JobMethod job) {
        return LockedMethod.isReactive(method.source())
                ? UniCall.of(
                        method, locks, method.locked().fenced() && sessions.isResolvable() ? sessions.get() : null, job)
                : BlockingCall.of(
                        method,
                        locks,
                        jta.isResolvable() ? jta.get() : null,
                        job,
                        preparation.isResolvable() ? preparation.get() : (_, _) -> {});
    }

    /** Finds the mistakes that depend on the runtime configuration, which the build does not know. */
    private void validate(LockedMethod method, LockClient locks) {
        String location = "@Locked on " + method.name() + ": ";
        try {
            AnnotatedLocks.requireSupported(locks, method.options());
        } catch (IllegalArgumentException e) {
            throw new IllegalStateException(location + e.getMessage(), e);
        }
        if (method.locked().fenced()) {
            settings.requireCleanupAgeAbove(method.name(), method.options());
        }
        if (!method.locked().oncePerPeriod()
                && method.locked().period().isEmpty()
                && method.locked().holdAtLeast().isEmpty()
                && LockedMethod.isScheduled(method.source())
                && SchedulePeriods.hasCronOnEachInstance(method.source(), settings)) {
            throw new IllegalStateException(location + AnnotatedLocks.JOB_ON_EACH_INSTANCE);
        }
    }
}
