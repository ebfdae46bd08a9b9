package io.reactivelock.spring.client;

import io.reactivelock.shared.internal.framework.PropertyRules;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.StartupException;
import io.reactivelock.spring.internal.StrippingBindHandler;
import java.util.Map;
import java.util.Set;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Fails startup if the application sets a property that its lock store ignores. Locks in memory are exempt, because
 * tests use them with the settings of production. So is the application's own backend, which may read any property.
 */
final class StoreProperties {
    /** The names of the stores in their properties, by the class of the backend, which may be absent. */
    private static final Map<String, String> STORES = Map.of(
            "RedisLockBackend", "redis",
            "PostgresLockBackend", "postgresql",
            "MySqlLockBackend", "mysql",
            "JdbcLockBackend", "jdbc",
            "KubernetesLockBackend", "kubernetes");

    private StoreProperties() {}

    static void rejectIgnored(ConfigurableListableBeanFactory beans, String name, LockBackend backend) {
        String store = STORES.get(backend.getClass().getSimpleName());
        if (store == null || !LockUse.isAutoConfigured(beans, name)) {
            return;
        }
        Binder binder = StrippingBindHandler.binder(beans.getBean("environment", Environment.class));
        try {
            PropertyRules.rejectOtherStores(
                    store,
                    key -> !binder.bind(key, String.class).orElseGet(() -> "").isEmpty());
        } catch (IllegalArgumentException e) {
            throw StartupException.ofProperty(e);
        }
    }

    static boolean isSql(LockBackend backend) {
        return Set.of("postgresql", "mysql", "jdbc")
                .contains(STORES.getOrDefault(backend.getClass().getSimpleName(), ""));
    }
}
