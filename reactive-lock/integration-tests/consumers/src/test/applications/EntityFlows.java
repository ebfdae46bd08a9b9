package io.reactivelock.spring.entities;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.reactivelock.fencing.internal.hibernate.CacheInspector;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.util.List;
import java.util.stream.Stream;
import org.hibernate.SessionFactory;
import org.hibernate.Version;
import org.hibernate.cfg.Configuration;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.junit.jupiter.api.DynamicTest;

/** Runs the starter's entity flows on the application's Hibernate. The arguments are the URLs of two empty databases. */
public class EntityFlows {
    @Entity(name = "Label")
    @jakarta.persistence.NamedQuery(name = "ofJpa", query = "from Label")
    @org.hibernate.annotations.NamedQuery(name = "ofHibernate", query = "from Label")
    static class Label {
        @Id
        int id;
    }

    public static void main(String[] urls) {
        long failures = failures(AllFlows.on(new Shop(urls[0], Shop.JpaUnit.class), Stream.empty()))
                + failures(AllFlows.on(new Shop(urls[1], NativeUnit.class), Stream.empty()));
        findsANamedQueryThatReadsTheCache(urls[0]);
        System.out.println(failures + " flows failed on Hibernate " + Version.getVersionString());
        System.exit(0);
    }

    private static long failures(Stream<DynamicTest> flows) {
        try (flows) {
            List<DynamicTest> all = flows.toList();
            return all.stream().filter(EntityFlows::fails).count();
        }
    }

    private static boolean fails(DynamicTest flow) {
        try {
            flow.getExecutable().execute();
            return false;
        } catch (Throwable failure) {
            System.out.println("FAILED: " + flow.getDisplayName());
            failure.printStackTrace(System.out);
            return true;
        }
    }

    private static void findsANamedQueryThatReadsTheCache(String url) {
        try (SessionFactory unit = new Configuration()
                .addAnnotatedClass(Label.class)
                .setProperty("jakarta.persistence.jdbc.url", url)
                .setProperty("jakarta.persistence.sharedCache.mode", "ALL")
                .setProperty("hibernate.cache.region.factory_class", "jcache")
                .setProperty("hibernate.javax.cache.missing_cache_strategy", "create")
                .buildSessionFactory()) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> CacheInspector.requireBypassable(unit.unwrap(SessionFactoryImplementor.class)))
                    .withMessageContaining("The named queries [ofHibernate]");
        }
    }
}
