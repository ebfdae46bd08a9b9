package io.reactivelock.spring.internal.pools;

import java.util.Set;
import java.util.TreeSet;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.orm.jpa.AbstractEntityManagerFactoryBean;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.Loggers;

/** Warns about cached entities, because a valid holder can read an outdated copy. Loaded only with Hibernate. */
final class SecondLevelCache {
    private SecondLevelCache() {}

    /** Inspects a factory that bootstraps in the background on another thread, so that startup does not wait for it. */
    static void warnIfUsed(ListableBeanFactory beans) {
        for (AbstractEntityManagerFactoryBean factory : beans.getBeansOfType(
                        AbstractEntityManagerFactoryBean.class, false, false)
                .values()) {
            Scheduler thread =
                    factory.getBootstrapExecutor() == null ? Schedulers.immediate() : Schedulers.boundedElastic();
            thread.schedule(() -> warnIfUsed(factory));
        }
    }

    private static void warnIfUsed(AbstractEntityManagerFactoryBean factory) {
        Set<String> cached = new TreeSet<>();
        if (factory.getNativeEntityManagerFactory() instanceof SessionFactoryImplementor hibernate) {
            hibernate.getMappingMetamodel().forEachEntityDescriptor(entity -> {
                if (entity.canReadFromCache() && entity.isMutable()) {
                    cached.add(entity.getEntityName());
                }
            });
        }
        if (!cached.isEmpty()) {
            Loggers.getLogger(FencedPools.NAME)
                    .warn(
                            "Hibernate's second-level cache holds the entities {}. A lock holder can read an outdated copy and"
                                    + " overwrite another instance's update, which fencing cannot detect. Do not cache entities"
                                    + " that locked code updates, or give them a @Version attribute",
                            cached);
        }
    }
}
