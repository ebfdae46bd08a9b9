package io.reactivelock.spring.internal.pools;

import io.reactivelock.fencing.internal.hibernate.CacheInspector;
import io.reactivelock.shared.internal.AnnotatedLocks;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.orm.jpa.AbstractEntityManagerFactoryBean;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.Loggers;

/** Warns about the parts of Hibernate's cache that a lock cannot bypass. Loaded only with Hibernate. */
final class SecondLevelCache {
    private SecondLevelCache() {}

    /** Inspects a factory that bootstraps in the background on another thread, so that startup does not wait for it. */
    static void warnIfUsed(ListableBeanFactory beans) {
        Environment environment = beans.getBeanProvider(Environment.class).getIfUnique();
        if (environment != null && !environment.getProperty(AnnotatedLocks.BYPASS_CACHE, Boolean.class, true)) {
            return;
        }
        for (AbstractEntityManagerFactoryBean factory : beans.getBeansOfType(
                        AbstractEntityManagerFactoryBean.class, false, false)
                .values()) {
            Scheduler thread =
                    factory.getBootstrapExecutor() == null ? Schedulers.immediate() : Schedulers.boundedElastic();
            thread.schedule(() -> warnIfUsed(factory));
        }
    }

    private static void warnIfUsed(AbstractEntityManagerFactoryBean factory) {
        if (factory.getNativeEntityManagerFactory() instanceof SessionFactoryImplementor hibernate) {
            CacheInspector.warnings(hibernate).forEach(Loggers.getLogger(FencedPools.NAME)::warn);
        }
    }
}
