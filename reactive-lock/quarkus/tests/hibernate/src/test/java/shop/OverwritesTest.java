package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quarkus.arc.Arc;
import io.quarkus.arc.InjectableContext;
import io.quarkus.arc.ManagedContext;
import io.quarkus.narayana.jta.QuarkusTransaction;
import io.quarkus.test.QuarkusExtensionTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.quarkustests.ShopServers;
import jakarta.enterprise.context.control.ActivateRequestContext;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.OptimisticLockException;
import jakarta.transaction.Transactional;
import java.util.concurrent.CompletableFuture;
import org.hibernate.Session;
import org.hibernate.StatelessSession;
import org.hibernate.engine.spi.SessionImplementor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@QuarkusTestResource(value = ShopServers.class, restrictToAnnotatedClass = true)
class OverwritesTest {
    @RegisterExtension
    static final QuarkusExtensionTest APPLICATION = new QuarkusExtensionTest().withEmptyApplication();

    @Entity(name = "Crate")
    public static class Crate {
        @Id
        public int id;

        public int sold;
    }

    @Entity(name = "Pallet")
    public static class Pallet {
        @Id
        public int id;

        public int sold;
    }

    @Singleton
    static class Store {
        @Locked("crate")
        @Transactional
        void locked(Runnable work) {
            work.run();
        }
    }

    @Inject
    Store store;

    @Inject
    Session session;

    @Inject
    StatelessSession stateless;

    @Test
    void onlyAnOutdatedEntityFromBeforeTheLockFails() {
        store.locked(() -> session.merge(new Pallet()));
        store.locked(() -> {
            Pallet own = session.find(Pallet.class, 0);
            session.detach(own);
            session.merge(own);
        });
        Crate early = QuarkusTransaction.requiringNew().call(() -> session.merge(new Crate()));

        for (int call = 0; call < 2; call++) {
            early.sold++;
            store.locked(() -> session.merge(early));
        }
        store.locked(() -> session.find(Crate.class, 0).sold++);

        assertThatThrownBy(() -> store.locked(() -> session.merge(early))).isInstanceOf(OptimisticLockException.class);
        assertThat(QuarkusTransaction.requiringNew().call(() -> session.find(Crate.class, 0).sold))
                .isEqualTo(3);
    }

    @Test
    @ActivateRequestContext
    void theRequestsEntityIsRefreshedAndCanBeSavedUnderSeveralLocks() {
        Crate early = insertAndRead(1);
        for (int sale = 0; sale < 2; sale++) {
            sellElsewhere(1);
            store.locked(() -> {
                early.sold++;
                session.merge(early);
            });
        }

        assertThat(QuarkusTransaction.requiringNew().call(() -> session.find(Crate.class, 1).sold))
                .isEqualTo(4);
    }

    @Test
    @ActivateRequestContext
    void theCallFailsIfTheRequestAndTheDatabaseHaveChangedTheSameProperty() {
        insertAndRead(2).sold++;
        sellElsewhere(2);

        assertThatThrownBy(() -> store.locked(() -> {})).isInstanceOf(OptimisticLockException.class);
        assertThat(session.find(Crate.class, 2).sold).isOne();
    }

    @Test
    @ActivateRequestContext
    void aTaskOfTheRequestLeavesItsSessionAlone() {
        Crate early = insertAndRead(3);
        sellElsewhere(3);
        ManagedContext request = Arc.container().requestContext();
        InjectableContext.ContextState shared = request.getState();

        CompletableFuture.runAsync(() -> {
                    request.activate(shared);
                    store.locked(() -> {});
                    request.deactivate();
                })
                .join();

        assertThat(early.sold).isZero();
    }

    @Test
    void aStatelessSessionCannotSaveAnOutdatedEntity() {
        Crate early = new Crate();
        early.id = 4;
        QuarkusTransaction.requiringNew().run(() -> stateless.insert(early));
        early.sold++;
        store.locked(() -> stateless.update(early));
        sellElsewhere(4);

        assertThatThrownBy(() -> store.locked(() -> stateless.update(early)))
                .isInstanceOf(OptimisticLockException.class);
        assertThat(QuarkusTransaction.requiringNew().call(() -> session.find(Crate.class, 4).sold))
                .isEqualTo(2);
    }

    @Test
    @ActivateRequestContext
    void aRefreshLeavesTheRequestsSessionWithoutAConnection() {
        Crate early = insertAndRead(5);
        SessionImplementor own = session.unwrap(SessionImplementor.class);
        sellElsewhere(5);

        store.locked(() -> {
            assertThat(early.sold).isOne();
            assertThat(own.getJdbcCoordinator().getLogicalConnection().isPhysicallyConnected())
                    .isFalse();
        });
    }

    private Crate insertAndRead(int id) {
        Crate crate = new Crate();
        crate.id = id;
        QuarkusTransaction.requiringNew().run(() -> session.persist(crate));
        return session.find(Crate.class, id);
    }

    private void sellElsewhere(int id) {
        QuarkusTransaction.requiringNew().run(() -> session.find(Crate.class, id).sold++);
    }
}
