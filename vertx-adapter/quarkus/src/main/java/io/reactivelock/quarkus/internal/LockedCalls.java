package io.reactivelock.quarkus.internal;

import io.quarkus.arc.ClientProxy;
import io.reactivelock.LockClient;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.recipes.internal.JobMethod;
import io.reactivelock.shared.internal.AnnotatedLocks;
import jakarta.enterprise.inject.Instance;
import jakarta.inject.Singleton;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.util.Loggers;

/** Combines each locked method with its client, guard and schedule. */
@Singleton
class LockedCalls {
    private static final String RETRY_PRIORITY = "mp.fault.tolerance.interceptor.priority";

    private final Map<Method, Call> calls = new ConcurrentHashMap<>();
    private final Settings settings;
    private final LockUsage usage;
    private final Jobs jobs;
    private final Instance<LockClient> client;
    private final Instance<UniCall.Fence> sessions;
    private final Instance<JtaFence> jta;

    /** Runs a method's body under its locks. */
    interface Call {
        LockedMethod method();

        @Nullable
        Object invoke(Supplier<CallLocks> names, Callable<?> body) throws Exception;
    }

    LockedCalls(
            Settings settings,
            LockUsage usage,
            Jobs jobs,
            Instance<LockClient> client,
            Instance<UniCall.Fence> sessions,
            Instance<JtaFence> jta) {
        this.settings = settings;
        this.usage = usage;
        this.jobs = jobs;
        this.client = client;
        this.sessions = sessions;
        this.jta = jta;
    }

    /** Rejects a method that the build has not validated. Quarkus also intercepts static methods outside beans. */
    Call of(Method method) {
        return calls.computeIfAbsent(method, first -> {
            if (!usage.methods().contains(method)) {
                throw new IllegalStateException("@Locked on " + LockedMethod.nameOf(method)
                        + ": it must be declared directly on an instance method of a CDI bean");
            }
            return create(method);
        });
    }

    private Call create(Method source) {
        LockedMethod method = LockedMethod.of(source, settings.defaults);
        warnOfInnerRetry(method);
        LockClient locks = ClientProxy.unwrap(client.get());
        warnIfUnsupported(method, locks);
        JobMethod job = method.locked().oncePerPeriod() ? jobs.register(method, locks) : null;
        return LockedMethod.isReactive(source)
                ? UniCall.of(method, locks, method.locked().fenced() ? sessions.get() : null, job)
                : BlockingCall.of(method, locks, jta.isResolvable() ? jta.get() : null, job);
    }

    private static void warnIfUnsupported(LockedMethod method, LockClient locks) {
        try {
            AnnotatedLocks.requireSupported(locks, method.options());
        } catch (RuntimeException e) {
            Loggers.getLogger(Locked.class)
                    .warn(
                            "The lock store rejects the settings of {}, so its calls will fail: {}",
                            method.name(),
                            e.getMessage());
        }
    }

    /** A job is exempt, because a retry outside its lock would find the period used. */
    private void warnOfInnerRetry(LockedMethod method) {
        String priority = settings.get(RETRY_PRIORITY, "");
        if (method.annotation("org.eclipse.microprofile.faulttolerance.Retry").isPresent()
                && !method.locked().oncePerPeriod()
                && (priority.isEmpty() || Integer.parseInt(priority) >= LockedInterceptor.PRIORITY)) {
            Loggers.getLogger(Locked.class)
                    .warn(
                            "@Retry on {} runs inside the lock, so it retries neither a busy lock nor a rejected"
                                    + " commit. Move it to the caller, or set {}=180",
                            method.name(),
                            RETRY_PRIORITY);
        }
    }
}
