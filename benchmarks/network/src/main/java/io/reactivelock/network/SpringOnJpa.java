package io.reactivelock.network;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.Locked;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.time.Duration;
import java.util.function.Function;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** A Spring application with {@code @Locked} on JPA, and the beans that Spring Boot would define. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableTransactionManagement(proxyTargetClass = true)
class SpringOnJpa {

    /** The guard watches a connection only under a lock, so the statements before it need a limit of their own. */
    private static final Duration SOCKET_TIMEOUT = Duration.ofSeconds(15);

    static HikariDataSource pool() {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(Addresses.JDBC);
        return pool;
    }

    static Increments start(Function<DataSource, LockBackend> store, Duration lease) {
        HikariDataSource pool = pool();
        Counters counters = context(pool, store, lease).getBean(Counters.class);
        return new Increments(counters::increment, () -> borrowed(pool));
    }

    /** Starts an application that takes each lock inside a running transaction. */
    static Increments startInTransaction(Function<DataSource, LockBackend> store, Duration lease) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(Addresses.JDBC + "&socketTimeout=" + SOCKET_TIMEOUT.toSeconds());
        Caller caller = context(pool, store, lease).getBean(Caller.class);
        return new Increments(caller::increment, () -> borrowed(pool));
    }

    private static AnnotationConfigApplicationContext context(
            HikariDataSource pool, Function<DataSource, LockBackend> store, Duration lease) {
        AnnotationConfigApplicationContext context = SpringOnR2dbc.context(lease);
        context.registerBean(HikariDataSource.class, () -> pool);
        context.registerBean(LockBackend.class, () -> store.apply(context.getBean(DataSource.class)));
        context.register(SpringOnJpa.class, Counters.class, Caller.class);
        context.refresh();
        return context;
    }

    private static int borrowed(HikariDataSource pool) {
        return pool.getHikariPoolMXBean().getActiveConnections();
    }

    @Bean
    LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource pool) {
        LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
        factory.setDataSource(pool);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setManagedTypes(PersistenceManagedTypes.of(Counter.class.getName(), Note.class.getName()));
        return factory;
    }

    @Bean
    JpaTransactionManager transactionManager(EntityManagerFactory entities) {
        return new JpaTransactionManager(entities);
    }

    @Entity
    @Table(name = "counter")
    static class Counter {

        @Id
        String id = "";

        long n;
    }

    @Entity
    @Table(name = "journal")
    static class Note {

        @Id
        String id = "";

        String counter = "";
        long n;
    }

    static class Counters {

        private final EntityManager entities;

        Counters(EntityManagerFactory factory) {
            this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
        }

        @Locked(name = "#{#counter}", fenced = Locked.Fencing.TRUE)
        @Transactional
        public void increment(String id, String counter) {
            Counter found = entities.find(Counter.class, counter);
            Commands.pause(Increments.THINKING);
            Note note = new Note();
            note.id = id;
            note.counter = counter;
            note.n = ++found.n;
            entities.persist(note);
        }
    }

    static class Caller {

        private final EntityManager entities;
        private final Counters counters;

        Caller(EntityManagerFactory factory, Counters counters) {
            this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
            this.counters = counters;
        }

        /** Loads the counter before the lock, so an update is lost unless the library refreshes that entity. */
        @Transactional
        public void increment(String id, String counter) {
            entities.find(Counter.class, counter);
            counters.increment(id, counter);
        }
    }
}
