package io.reactivelock.spring.internal.orm;

import io.reactivelock.fencing.internal.hibernate.CacheInspector;
import io.reactivelock.shared.internal.framework.AnnotatedLocks;
import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.OptionalClasses;
import jakarta.persistence.Cacheable;
import jakarta.persistence.EntityManagerFactory;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.orm.jpa.AbstractEntityManagerFactoryBean;

/** Fails startup if a fenced holder could read a JPA provider's shared cache, which its session cannot bypass. */
public record SharedCacheCheck(ConfigurableListableBeanFactory beans) implements SmartInitializingSingleton {
    private static final boolean HAS_HIBERNATE = OptionalClasses.has("org.hibernate.engine.spi.SessionImplementor");
    private static final String SHARED_BY_DEFAULT = "eclipselink.cache.shared.default";

    @Override
    public void afterSingletonsInstantiated() {
        if (LockUse.ofBlockingLocks(beans) && LockUse.ofFence(beans)) {
            beans.getBeansOfType(AbstractEntityManagerFactoryBean.class, false, false)
                    .values()
                    .forEach(SharedCacheCheck::check);
            if (HAS_HIBERNATE) {
                HibernatePostProcessor.nativeUnits(beans).forEach(unit -> CacheInspector.requireBypassable(unit));
            }
        }
    }

    private static void check(AbstractEntityManagerFactoryBean factory) {
        EntityManagerFactory unit = factory.getNativeEntityManagerFactory();
        if (HAS_HIBERNATE && unit instanceof SessionFactoryImplementor hibernate) {
            CacheInspector.requireBypassable(hibernate);
        } else if (unit.getClass().getName().startsWith("org.eclipse.persistence.")) {
            var info = factory.getPersistenceUnitInfo();
            requireNoEclipseLinkCache(
                    unit.getProperties(), info == null ? null : info.getSharedCacheMode(), () -> hasCacheable(unit));
        }
    }

    static void requireNoEclipseLinkCache(
            Map<String, Object> properties, @Nullable Object declaredMode, BooleanSupplier hasCacheable) {
        Object mode = properties.getOrDefault("jakarta.persistence.sharedCache.mode", String.valueOf(declaredMode));
        boolean isOptIn =
                String.valueOf(properties.get(SHARED_BY_DEFAULT)).strip().equalsIgnoreCase("false");
        boolean isCached = switch (mode.toString().strip().toUpperCase(Locale.ROOT)) {
            case "NONE" -> false;
            case "ALL", "DISABLE_SELECTIVE" -> true;
            case "ENABLE_SELECTIVE" -> hasCacheable.getAsBoolean();
            default -> !isOptIn || hasCacheable.getAsBoolean();
        };
        if (isCached) {
            throw new IllegalStateException("A lock holder can read outdated entities from EclipseLink's shared cache."
                    + " Set " + SHARED_BY_DEFAULT + "=false, and mark no entity as cacheable. If all instances share"
                    + " one consistent cache, set " + AnnotatedLocks.BYPASS_CACHE + "=false.");
        }
    }

    private static boolean hasCacheable(EntityManagerFactory unit) {
        return unit.getMetamodel().getEntities().stream()
                .map(entity -> entity.getJavaType().getAnnotation(Cacheable.class))
                .anyMatch(cacheable -> cacheable != null && cacheable.value());
    }
}
