package io.reactivelock.spring.internal.orm;

import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.spring.Locked;
import jakarta.persistence.CacheRetrieveMode;
import jakarta.persistence.EntityManager;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.hibernate.CacheMode;
import org.hibernate.boot.spi.SessionFactoryOptions;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.PriorityOrdered;
import org.springframework.orm.jpa.AbstractEntityManagerFactoryBean;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import reactor.core.scheduler.Schedulers;
import reactor.util.Loggers;

/**
 * Keeps a lock holder from reading Hibernate's second-level and query caches. Each instance has its own, so a valid
 * holder could read an outdated copy and overwrite another instance's update.
 *
 * <p>A session that is opened under a lock always bypasses them. An older one, as with open-in-view, does so during a
 * locked method, and during a transaction that begins under a lock.
 */
public final class CacheBypass implements BeanPostProcessor, PriorityOrdered {
    /** The field of Spring's factory bean with the application's own initializer, for which it has no getter. */
    public static final String INITIALIZER = "entityManagerInitializer";

    /** Hibernate's {@code find} ignores the session's cache mode, but not this property. */
    private static final String RETRIEVE_MODE = "jakarta.persistence.cache.retrieveMode";

    private final List<AbstractEntityManagerFactoryBean> factories = new CopyOnWriteArrayList<>();
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    /** Covers a factory on which another post-processor depends, and which Spring therefore creates early. */
    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof AbstractEntityManagerFactoryBean factory) {
            coverNewSessions(factory, name);
        } else if (bean instanceof AbstractPlatformTransactionManager manager) {
            manager.addListener(new Transactions());
        }
        return bean;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof AbstractEntityManagerFactoryBean factory) {
            factories.add(factory);
        }
        return bean;
    }

    /**
     * Warns once if entities are cached, because a reactive method's leases are not on the thread that calls JPA. It
     * inspects the factories in the background, where they may still be starting.
     */
    public void warnOfReactiveMethod(Method method) {
        if (!factories.isEmpty() && !hasWarned.getAndSet(true)) {
            factories.forEach(factory -> Schedulers.boundedElastic().schedule(() -> warnIfCached(factory, method)));
        }
    }

    private static void warnIfCached(AbstractEntityManagerFactoryBean factory, Method method) {
        Set<String> cached = new TreeSet<>();
        if (factory.getNativeEntityManagerFactory() instanceof SessionFactoryImplementor hibernate) {
            hibernate.getMappingMetamodel().forEachEntityDescriptor(entity -> {
                if (entity.canReadFromCache() && entity.isMutable()) {
                    cached.add(entity.getEntityName());
                }
            });
        }
        if (!cached.isEmpty()) {
            Loggers.getLogger(Locked.class)
                    .warn(
                            "Hibernate's second-level cache holds the entities {}. A reactive locked method such as {}"
                                    + " can read an outdated copy of them. Use JPA only in blocking locked methods",
                            cached,
                            ClassUtils.getQualifiedMethodName(method));
        }
    }

    @SuppressWarnings("unchecked") // the type of the setter's parameter
    private static void coverNewSessions(AbstractEntityManagerFactoryBean factory, String name) {
        Field field = ReflectionUtils.findField(AbstractEntityManagerFactoryBean.class, INITIALIZER, Consumer.class);
        if (field == null || !field.trySetAccessible()) {
            Loggers.getLogger(Locked.class)
                    .warn(
                            "With this version of Spring, {} can read the second-level cache under a lock. Read locked"
                                    + " entities only in a transaction of JpaTransactionManager",
                            name);
            return;
        }
        Consumer<EntityManager> own = (Consumer<EntityManager>) ReflectionUtils.getField(field, factory);
        factory.setEntityManagerInitializer(entities -> {
            if (own != null) {
                own.accept(entities);
            }
            if (!ThreadLeases.all().isEmpty() && cachingSession(entities) != null) {
                entities.setProperty(RETRIEVE_MODE, CacheRetrieveMode.BYPASS);
            }
        });
    }

    /** Makes this thread's open sessions bypass the caches, and returns the task that restores their settings. */
    public Runnable coverOpenSessions() {
        List<Runnable> restores = bypassInOpenSessions();
        return () -> restores.forEach(Runnable::run);
    }

    private static List<Runnable> bypassInOpenSessions() {
        List<Runnable> restores = new ArrayList<>();
        for (Object resource :
                TransactionSynchronizationManager.getResourceMap().values()) {
            SessionImplementor session =
                    resource instanceof EntityManagerHolder holder ? cachingSession(holder.getEntityManager()) : null;
            if (session != null) {
                restores.add(bypass(session));
            }
        }
        return restores;
    }

    private static Runnable bypass(SessionImplementor session) {
        CacheMode mode = session.getCacheMode();
        CacheRetrieveMode property = session.getProperties().get(RETRIEVE_MODE) instanceof CacheRetrieveMode own
                ? own
                : mode.getJpaRetrieveMode();
        session.setProperty(RETRIEVE_MODE, CacheRetrieveMode.BYPASS);
        session.setCacheStoreMode(mode.getJpaStoreMode()); // the property has reset it
        return () -> {
            if (session.isOpen()) {
                session.setProperty(RETRIEVE_MODE, property);
                session.setCacheMode(mode);
            }
        };
    }

    /** Returns null for a closed session, for another JPA provider, and for a persistence unit without a cache. */
    private static @Nullable SessionImplementor cachingSession(EntityManager entities) {
        if (!entities.isOpen() || !(entities.getDelegate() instanceof SessionImplementor session)) {
            return null;
        }
        SessionFactoryOptions options = session.getFactory().getSessionFactoryOptions();
        return options.isSecondLevelCacheEnabled() || options.isQueryCacheEnabled() ? session : null;
    }

    /** Covers the transactions under a lock that was acquired without the annotation. */
    private static final class Transactions implements TransactionExecutionListener {
        @Override
        public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
            if (failure != null
                    || transaction.isNested()
                    || ThreadLeases.all().isEmpty()
                    || !TransactionSynchronizationManager.isSynchronizationActive()) {
                return;
            }
            for (Runnable restore : bypassInOpenSessions()) {
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCompletion(int status) {
                        restore.run();
                    }
                });
            }
        }
    }
}
