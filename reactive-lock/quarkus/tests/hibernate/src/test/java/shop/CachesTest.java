package shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.hibernate.orm.PersistenceUnit;
import io.quarkus.narayana.jta.QuarkusTransaction;
import io.quarkus.test.QuarkusExtensionTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.quarkustests.ShopServers;
import jakarta.enterprise.context.control.ActivateRequestContext;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import jakarta.persistence.Cacheable;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.transaction.Transactional;
import java.util.List;
import java.util.concurrent.Callable;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.StatelessSession;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@QuarkusTestResource(value = ShopServers.class, restrictToAnnotatedClass = true)
class CachesTest {
    @RegisterExtension
    static final QuarkusExtensionTest APPLICATION = new QuarkusExtensionTest()
            .withEmptyApplication()
            .overrideConfigKey("quarkus.hibernate-orm.packages", "shop")
            .overrideConfigKey("quarkus.hibernate-orm.statistics", "true")
            .overrideConfigKey("quarkus.hibernate-orm.archive.packages", "shop")
            .overrideConfigKey("quarkus.hibernate-orm.archive.datasource", "<default>");

    @Entity(name = "Shelf")
    @Cacheable
    public static class Shelf {
        @Id
        public int id;

        public int sold;
    }

    @Singleton
    static class Store {
        @Locked("shelf")
        @Transactional
        <T> T locked(Callable<T> work) throws Exception {
            return work.call();
        }

        @Locked(value = "shelf", fenced = false)
        <T> T withoutTransaction(Callable<T> work) throws Exception {
            return work.call();
        }
    }

    @Inject
    Store store;

    @Inject
    SessionFactory factory;

    @Inject
    Session session;

    @Inject
    StatelessSession stateless;

    @Inject
    @PersistenceUnit("archive")
    Session archive;

    @Test
    @ActivateRequestContext
    void onlyLockHoldersBypassTheCachesOfEachUnit() throws Exception {
        Callable<List<Integer>> read = () -> List.of(
                session.find(Shelf.class, 0).sold,
                stateless.get(Shelf.class, 0).sold,
                archive.find(Shelf.class, 0).sold,
                session.createQuery("select max(sold) from Shelf", Integer.class)
                        .setCacheable(true)
                        .getSingleResult());
        update("INSERT INTO shelf (id, sold) VALUES (0, 0)");
        QuarkusTransaction.requiringNew().call(read);
        update("UPDATE shelf SET sold = 1");

        assertThat(QuarkusTransaction.requiringNew().call(read)).containsOnly(0);
        assertThat(read.call()).containsOnly(0);
        assertThat(store.locked(read)).containsOnly(1);

        update("UPDATE shelf SET sold = 2");
        assertThat(store.withoutTransaction(read)).containsOnly(2);
    }

    @Test
    void aMethodThatUsesNoSessionOpensNone() throws Exception {
        long opened = factory.getStatistics().getSessionOpenCount();

        store.locked(() -> true);

        assertThat(factory.getStatistics().getSessionOpenCount()).isEqualTo(opened);
    }

    /** Plays another instance, whose changes do not reach this one's caches. */
    private void update(String sql) {
        QuarkusTransaction.requiringNew()
                .run(() -> session.doWork(connection -> {
                    try (var statement = connection.createStatement()) {
                        statement.executeUpdate(sql);
                    }
                }));
    }
}
