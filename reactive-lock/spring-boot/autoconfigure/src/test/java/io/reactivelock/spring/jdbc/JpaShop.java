package io.reactivelock.spring.jdbc;

import static io.reactivelock.Waiting.PATIENCE;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.LockClient;
import io.reactivelock.shedlock.ReactiveLockProvider;
import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.Locked;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceContext;
import jakarta.persistence.Table;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.Transactional;

/** An application with JPA on a pool of two connections. */
@Configuration(proxyBeanMethods = false)
@EnableSchedulerLock(defaultLockAtMostFor = "10m")
@Import(JpaShop.Sales.class)
class JpaShop {
    static final int POOL_SIZE = 2;

    @Bean
    HikariDataSource dataSource(Environment environment) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(environment.getRequiredProperty("url"));
        pool.setMaximumPoolSize(POOL_SIZE);
        pool.setConnectionTimeout(PATIENCE.toMillis());
        return pool;
    }

    @Bean
    LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource pool, Environment environment) {
        LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
        factory.setDataSource(pool);
        factory.setManagedTypes(PersistenceManagedTypes.of(environment.getProperty("entity", Stock.class.getName())));
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setJpaPropertyMap(Map.of(
                "hibernate.hbm2ddl.auto",
                "update",
                "hibernate.cache.region_prefix", // separates the caches of instances in one JVM
                UUID.randomUUID().toString(),
                "jakarta.persistence.sharedCache.mode",
                environment.getProperty("cache", "NONE")));
        factory.setEntityManagerInitializer(entities -> entities.setProperty("shop.initialized", true));
        return factory;
    }

    @Bean
    JpaTransactionManager transactionManager(EntityManagerFactory factory) {
        return new JpaTransactionManager(factory);
    }

    @Bean
    LockProvider lockProvider(LockClient locks) {
        return ReactiveLockProvider.create(locks);
    }

    @Entity
    @Table(name = "stock")
    static class Stock {
        @Id
        String sku = "";

        int sold;
    }

    /** Each sale reads the stock, runs the test's step, and counts a sale. */
    static class Sales {
        @PersistenceContext
        @SuppressWarnings("NullAway.Init") // injected
        EntityManager entities;

        @Locked("item:#{#sku}")
        @Transactional
        public void sell(String sku, Runnable meanwhile) {
            count(sku, meanwhile);
        }

        @Locked(name = "item:#{#sku}", fenced = Locked.Fencing.FALSE)
        @Transactional
        public void sellUnfenced(String sku, Runnable meanwhile) {
            count(sku, meanwhile);
        }

        @Locked(name = "item:#{#sku}", fenced = Locked.Fencing.FALSE)
        public void lockUnfenced(String sku, Runnable work) {
            work.run();
        }

        @Locked("item:#{#sku}")
        public void insert(String sku, Runnable statement) {
            statement.run();
        }

        @Locked(name = "item:#{#from}", onBusy = Locked.OnBusy.SKIP)
        @Locked(name = "place:#{#to}", onBusy = Locked.OnBusy.SKIP)
        public void tryMove(String from, String to, Runnable work) {
            work.run();
        }

        @SchedulerLock(name = "job")
        @Transactional
        public void sellInAJob(String sku, Runnable meanwhile) {
            count(sku, meanwhile);
        }

        @LeaderOnly("leader")
        @Transactional
        public void sellAsLeader(String sku, Runnable meanwhile) {
            count(sku, meanwhile);
        }

        private void count(String sku, Runnable meanwhile) {
            Stock stock = entities.find(Stock.class, sku);
            meanwhile.run();
            stock.sold++;
        }
    }
}
