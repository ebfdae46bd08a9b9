package io.reactivelock.quarkus.internal;

import io.quarkus.hibernate.orm.runtime.tenant.TenantConnectionResolver;
import jakarta.annotation.Priority;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Startup;
import jakarta.enterprise.inject.Any;
import jakarta.enterprise.inject.Instance;
import jakarta.inject.Singleton;

/** Fails startup if the tenants' databases may have pools that are no beans, which the guard cannot see. */
@Singleton
class TenantDatabases {
    void requireVisible(
            @Observes @Priority(Lifecycle.PRIORITY - 1) Startup event,
            @Any Instance<TenantConnectionResolver> resolvers,
            LockUsage usage,
            Settings settings) {
        for (Instance.Handle<TenantConnectionResolver> resolver : resolvers.handles()) {
            Class<?> type = resolver.getBean().getBeanClass();
            if (usage.hasFencedMethod(false)
                    && !type.getName().startsWith("io.quarkus.")
                    && !settings.excludedPools.contains(type.getSimpleName())) {
                throw new IllegalStateException("@Locked cannot fence the connections of the TenantConnectionResolver '"
                        + type.getSimpleName() + "'. Give each tenant a named datasource. If the resolver only selects"
                        + " among those, or its databases hold no guarded data, list it in " + Settings.EXCLUDE
                        + ". Methods with fenced = false need no guard");
            }
        }
    }
}
