package io.reactivelock.spring.internal.orm;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.reactivelock.spring.internal.LockUse;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.lang.classfile.ClassFile;
import java.lang.constant.ClassDesc;
import java.lang.reflect.Proxy;
import org.hibernate.SessionFactory;
import org.hibernate.annotations.NaturalId;
import org.hibernate.annotations.NaturalIdCache;
import org.hibernate.cfg.Configuration;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;

class HibernatePostProcessorTest {
    private static final String CONTEXT = "org.hibernate.engine.internal.StatefulPersistenceContext";

    /** Stands for a version of Hibernate whose persistence context has no map of entities. */
    private static final class OtherHibernate extends ClassLoader {
        OtherHibernate() {
            super(SessionFactory.class.getClassLoader());
            byte[] empty = ClassFile.of().build(ClassDesc.of(CONTEXT), _ -> {});
            defineClass(CONTEXT, empty, 0, empty.length);
        }

        Object adopt(SessionFactory unit) {
            return Proxy.newProxyInstance(
                    this,
                    new Class<?>[] {SessionFactoryImplementor.class},
                    (proxy, method, arguments) ->
                            method.getName().equals("unwrap") ? proxy : method.invoke(unit, arguments));
        }
    }

    private static final class LockedMethods implements LockUse.Methods {
        @Override
        public boolean hasAny() {
            return true;
        }

        @Override
        public boolean hasFenced() {
            return true;
        }
    }

    @Entity(name = "Label")
    @NaturalIdCache
    static class Label {
        @Id
        int id;

        @NaturalId
        String name = "";
    }

    @Test
    void aCacheOfANativeFactoryThatNoSessionCanBypassFailsStartup() {
        try (SessionFactory unit = new Configuration()
                .addAnnotatedClass(Label.class)
                .setProperty("jakarta.persistence.jdbc.url", "jdbc:h2:mem:")
                .setProperty("hibernate.cache.region.factory_class", "jcache")
                .setProperty("hibernate.cache.region_prefix", "native")
                .setProperty("hibernate.javax.cache.missing_cache_strategy", "create")
                .buildSessionFactory()) {
            DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
            beans.registerSingleton("sessionFactory", unit);
            beans.registerSingleton("methods", new LockedMethods());

            assertThatIllegalStateException()
                    .isThrownBy(new SharedCacheCheck(beans)::afterSingletonsInstantiated)
                    .withMessageContaining("the natural IDs of [" + Label.class.getName());
        }
    }

    @Test
    void aMissingHookFailsStartupOnlyIfTheApplicationUsesLocks() {
        try (SessionFactory unit = new Configuration()
                .setProperty("jakarta.persistence.jdbc.url", "jdbc:h2:mem:")
                .setProperty("hibernate.cache.use_second_level_cache", "false")
                .buildSessionFactory()) {
            DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
            beans.registerSingleton("sessionFactory", new OtherHibernate().adopt(unit));
            HibernatePostProcessor processor = new HibernatePostProcessor(beans, true);
            assertThatCode(processor::afterSingletonsInstantiated).doesNotThrowAnyException();

            beans.registerSingleton("methods", new LockedMethods());

            assertThatIllegalStateException()
                    .isThrownBy(processor::afterSingletonsInstantiated)
                    .withMessageContainingAll("entitiesByKey", "Use a supported version of Hibernate");
        }
    }
}
