package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quarkus.test.QuarkusUnitTest;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.testkit.InMemoryLockBackend;
import jakarta.enterprise.context.ApplicationScoped;
import jakarta.enterprise.inject.Produces;
import jakarta.enterprise.inject.Typed;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ReplacedBeansTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with();

    static class Producers {
        /** Only passes on a bean, which CDI intercepts. */
        @Produces
        @Typed(Checkout.class)
        Checkout checkout(Shop shop) {
            return shop;
        }

        @Produces
        @Singleton
        InMemoryLockBackend backend() {
            return InMemoryLockBackend.create();
        }

        @Produces
        LockClientOptions options() {
            return LockClientOptions.defaults().maxWaiters(7);
        }
    }

    @Singleton
    static class Releases implements LockObserver {
        final List<String> names = new CopyOnWriteArrayList<>();

        @Override
        public void leaseReleased(Lease lease, Duration held) {
            names.add(lease.name());
        }
    }

    static class Checkout {
        @Inject
        InMemoryLockBackend backend;

        @Locked("item:{sku}")
        boolean isLocked(String sku) {
            return backend.heldBy("item:" + sku).isPresent();
        }
    }

    @ApplicationScoped
    @Typed(Shop.class)
    static class Shop extends Checkout {
        boolean isLockedThroughThis(String sku) {
            return isLocked(sku);
        }
    }

    static class NoBean {
        @Locked("a")
        static void sell() {}
    }

    @Inject
    Shop shop;

    @Inject
    Releases releases;

    @Inject
    LockClient locks;

    @Test
    void usesTheBackendOptionsAndObserversOfTheApplication() {
        assertThat(shop.isLocked("pear")).isTrue();
        assertThat(locks.options().maxWaiters()).isEqualTo(7);
        await().atMost(Applications.PATIENCE).until(() -> releases.names.contains("item:pear"));
    }

    @Test
    void locksACallThroughThis() {
        assertThat(shop.isLockedThroughThis("plum")).isTrue();
    }

    @Test
    void rejectsAMethodThatTheBuildCannotSee() {
        assertThatThrownBy(NoBean::sell).hasMessageContaining("an instance method of a CDI bean");
    }
}
