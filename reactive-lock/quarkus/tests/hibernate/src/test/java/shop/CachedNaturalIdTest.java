package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.quarkus.arc.Unremovable;
import io.quarkus.test.QuarkusExtensionTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.quarkustests.ShopServers;
import jakarta.inject.Singleton;
import jakarta.persistence.Cacheable;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.transaction.Transactional;
import org.hibernate.annotations.NamedQuery;
import org.hibernate.annotations.NaturalId;
import org.hibernate.annotations.NaturalIdCache;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@QuarkusTestResource(value = ShopServers.class, restrictToAnnotatedClass = true)
class CachedNaturalIdTest {
    @RegisterExtension
    static final QuarkusExtensionTest APPLICATION = new QuarkusExtensionTest()
            .withEmptyApplication()
            .assertException(failure -> assertThat(failure)
                    .hasStackTraceContaining("the natural IDs of [shop.CachedNaturalIdTest$Label]")
                    .hasStackTraceContaining("The named queries [labels] have"));

    @Entity(name = "Label")
    @Cacheable
    @NaturalIdCache
    @NamedQuery(name = "labels", query = "from Label")
    public static class Label {
        @Id
        public int id;

        @NaturalId
        public String name = "fruit";
    }

    @Singleton
    @Unremovable
    static class Store {
        @Locked("label")
        @Transactional
        void locked() {}
    }

    @Test
    void cachedReadsThatNoSessionCanBypassFailStartup() {
        fail("the application has started");
    }
}
