package io.reactivelock.generated.framework;

import com.github.benmanes.caffeine.jcache.spi.CaffeineCachingProvider;
import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.conformance.EntryPoint;
import io.reactivelock.spring.Locked;
import jakarta.persistence.Cacheable;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.time.Duration;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;

class BlockingFrameworkTest extends SpringFramework {
    @Import(Warehouse.class)
    static class Beans {
        @Bean
        HikariDataSource pool(
                @Value("jdbc:${shop.url}") String url,
                @Value("${shop.username}") String username,
                @Value("${shop.password}") String password,
                @Value("${shop.pool-timeout}") Duration timeout) {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(url);
            pool.setUsername(username);
            pool.setPassword(password);
            pool.setConnectionTimeout(timeout.toMillis());
            pool.setMinimumIdle(1);
            return pool;
        }

        /** Hibernate starts without its database, and each instance has its own cache. */
        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource pool) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(pool);
            factory.setManagedTypes(PersistenceManagedTypes.of(Stock.class.getName()));
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setJpaPropertyMap(Map.of(
                    "jakarta.persistence.database-product-name", "PostgreSQL",
                    "jakarta.persistence.sharedCache.mode", "ENABLE_SELECTIVE",
                    "hibernate.boot.allow_jdbc_metadata_access", "false",
                    "hibernate.javax.cache.missing_cache_strategy", "create",
                    "hibernate.javax.cache.cache_manager", new CaffeineCachingProvider().getCacheManager()));
            return factory;
        }

        @Bean
        JpaTransactionManager transactions(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    @Entity
    @Cacheable
    @Table(name = "stock")
    static class Stock {
        @Id
        String sku = "";

        int sold;
    }

    static class Warehouse {
        private final EntityManager entities;

        Warehouse(EntityManagerFactory factory) {
            entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
        }

        public Stock read() {
            return entities.find(Stock.class, "apple");
        }

        @Locked("stock")
        @Transactional
        public void sell() {
            read().sold++;
        }

        @Scheduled(cron = "${shop.cron}")
        @Locked(name = "job:sell", oncePerPeriod = true)
        @Transactional
        public void job() {
            read().sold++;
        }
    }

    @Override
    protected EntryPoint entryPoint() {
        return EntryPoint.SPRING_BLOCKING;
    }

    @Override
    Class<?> configuration() {
        return Beans.class;
    }

    @Override
    Mono<?> read(BeanFactory beans) {
        return Mono.fromSupplier(beans.getBean(Warehouse.class)::read);
    }

    @Override
    Mono<?> sell(BeanFactory beans) {
        return Mono.fromRunnable(beans.getBean(Warehouse.class)::sell);
    }

    @Override
    Mono<?> trigger(BeanFactory beans) {
        return Mono.fromRunnable(beans.getBean(Warehouse.class)::job);
    }
}
