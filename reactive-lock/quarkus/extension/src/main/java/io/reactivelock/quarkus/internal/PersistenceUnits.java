package io.reactivelock.quarkus.internal;

import io.quarkus.hibernate.orm.runtime.JPAConfig;
import io.reactivelock.LockClient;
import io.reactivelock.blocking.internal.hibernate.EntityChecks;
import io.reactivelock.blocking.internal.hibernate.ReadingSessions;
import io.reactivelock.fencing.internal.hibernate.CacheInspector;
import jakarta.annotation.Priority;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Startup;
import jakarta.enterprise.inject.Instance;
import jakarta.inject.Singleton;
import jakarta.interceptor.Interceptor;
import java.util.List;
import java.util.function.UnaryOperator;
import org.hibernate.engine.spi.SessionFactoryImplementor;

/** Checks the caches of each persistence unit, and adds the blocking listeners, before the application takes a lock. */
@Singleton
class PersistenceUnits {
    void prepare(
            @Observes @Priority(Interceptor.Priority.LIBRARY_BEFORE) Startup event,
            Instance<JPAConfig> hibernate,
            Instance<RequestSessions> requests,
            LockUsage usage,
            Settings settings) {
        boolean hasBlockingLocks = usage.injects(LockClient.class)
                || usage.methods().stream().anyMatch(method -> !LockedMethod.isReactive(method));
        for (SessionFactoryImplementor unit :
                usage.needsClient() ? all(hibernate) : List.<SessionFactoryImplementor>of()) {
            if (settings.bypassesCache && usage.hasFencedMethod(isReactive(unit))) {
                CacheInspector.requireBypassable(unit);
            }
            if (hasBlockingLocks && !isReactive(unit)) {
                EntityChecks.of(unit, UnaryOperator.identity());
                if (requests.isResolvable()) {
                    ReadingSessions.register(unit, requests.get()::open);
                }
            }
        }
    }

    static List<SessionFactoryImplementor> all(Instance<JPAConfig> hibernate) {
        return !hibernate.isResolvable()
                ? List.of()
                : hibernate.get().getEntityManagerFactories().stream()
                        .map(named -> named.getItem2().unwrap(SessionFactoryImplementor.class))
                        .toList();
    }

    static boolean isReactive(SessionFactoryImplementor unit) {
        return unit.getClass().getName().startsWith("org.hibernate.reactive.");
    }
}
