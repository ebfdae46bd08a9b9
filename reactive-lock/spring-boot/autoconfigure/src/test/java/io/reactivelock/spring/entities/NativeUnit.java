package io.reactivelock.spring.entities;

import javax.sql.DataSource;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.orm.jpa.hibernate.HibernateTransactionManager;
import org.springframework.orm.jpa.hibernate.LocalSessionFactoryBean;
import org.springframework.orm.jpa.hibernate.SessionHolder;

/** The {@link Model} on Hibernate's own API, without JPA's bootstrap and transaction manager. */
@Configuration(proxyBeanMethods = false)
class NativeUnit {
    @Bean
    Shop.Holders holders() {
        return session -> new SessionHolder((Session) session);
    }

    @Bean
    LocalSessionFactoryBean sessionFactory(DataSource pool) {
        LocalSessionFactoryBean factory = new LocalSessionFactoryBean();
        factory.setDataSource(pool);
        factory.setAnnotatedClasses(Model.ENTITIES.toArray(Class<?>[]::new));
        factory.getHibernateProperties().putAll(Shop.SETTINGS);
        return factory;
    }

    @Bean
    HibernateTransactionManager transactionManager(SessionFactory factory) {
        return new HibernateTransactionManager(factory);
    }
}
