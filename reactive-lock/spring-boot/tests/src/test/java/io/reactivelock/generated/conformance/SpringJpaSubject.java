package io.reactivelock.generated.conformance;

import static java.util.Objects.requireNonNull;

import com.github.benmanes.caffeine.jcache.spi.CaffeineCachingProvider;
import io.reactivelock.conformance.BlockingSession;
import io.reactivelock.conformance.Call;
import io.reactivelock.conformance.EntitySession;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.Write;
import jakarta.persistence.CacheRetrieveMode;
import jakarta.persistence.Cacheable;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.context.annotation.Bean;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** An application with Hibernate, a second-level cache and open-in-view. Each call is one request. */
final class SpringJpaSubject extends SpringBlockingSubject {
    private final EntityManagerFactory factory;
    private final EntityManager entities;
    private final TransactionTemplate transactions;

    @Entity
    @Cacheable
    @Table(name = "account")
    static class Account {
        @Id
        String name = "";

        long balance;
    }

    static class Jpa {
        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource pool) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(pool);
            factory.setManagedTypes(PersistenceManagedTypes.of(Account.class.getName()));
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setJpaPropertyMap(Map.of(
                    "jakarta.persistence.sharedCache.mode", "ENABLE_SELECTIVE",
                    "hibernate.javax.cache.missing_cache_strategy", "create",
                    "hibernate.javax.cache.cache_manager", new CaffeineCachingProvider().getCacheManager()));
            return factory;
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    SpringJpaSubject(Environment environment) {
        super(environment, beans -> beans.registerBean(Jpa.class));
        factory = application.getBean(EntityManagerFactory.class);
        entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
        transactions = new TransactionTemplate(application.getBean(JpaTransactionManager.class));
    }

    /** Binds an entity manager to the thread, as Spring's {@code OpenEntityManagerInViewInterceptor} does. */
    @Override
    public Call call(Write write) {
        return Call.onThread(() -> {
            try (EntityManager open = factory.createEntityManager()) {
                TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(open));
                run(write);
            } finally {
                TransactionSynchronizationManager.unbindResource(factory);
            }
        });
    }

    @Override
    BlockingSession session(Thread caller) {
        return new Work(caller);
    }

    /** Like a repository, it joins the current transaction or begins one to save an entity. */
    private final class Work extends BlockingSession implements EntitySession<Runnable> {
        private @Nullable Account last;

        Work(Thread caller) {
            super(SpringJpaSubject.this::use, caller, SpringJpaSubject.this::run);
        }

        @Override
        public Runnable read(String account, LongConsumer balance) {
            return () -> {
                last = Optional.ofNullable(entities.find(Account.class, account))
                        .orElseThrow();
                balance.accept(last.balance);
            };
        }

        @Override
        public Runnable readCached(String account, LongConsumer balance) {
            Map<String, Object> hint = Map.of("jakarta.persistence.cache.retrieveMode", CacheRetrieveMode.USE);
            return () -> balance.accept(entities.find(Account.class, account, hint).balance);
        }

        @Override
        public Runnable store(String account, long balance) {
            return save(() -> entities.find(Account.class, account).balance = balance);
        }

        @Override
        public Object entity() {
            return requireNonNull(last);
        }

        @Override
        public Runnable depositAndMerge(Object entity) {
            return save(() -> {
                ((Account) entity).balance++;
                entities.merge(entity);
            });
        }

        private Runnable save(Runnable change) {
            return () -> transactions.executeWithoutResult(transaction -> {
                change.run();
                entities.flush();
            });
        }
    }
}
