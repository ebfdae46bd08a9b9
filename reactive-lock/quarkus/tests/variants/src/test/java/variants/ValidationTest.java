package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.quarkus.test.QuarkusUnitTest;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.smallrye.mutiny.Uni;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.constraints.NotNull;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ValidationTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("hibernate-validator");

    @Singleton
    public static class Shop {
        @Produces
        @Singleton
        static LockBackend backend() {
            return InMemoryLockBackend.create();
        }

        @Locked(value = "item:{skus}", each = true, fenced = false)
        public Uni<Integer> sell(@NotNull List<String> skus) {
            return Uni.createFrom().item(skus.size());
        }
    }

    @Inject
    Shop shop;

    @Test
    void anArgumentThatGivesNoLockNameFailsTheUni() {
        assertThat(failure(null)).isInstanceOf(ConstraintViolationException.class);
        assertThat(failure(List.of())).isInstanceOf(IllegalArgumentException.class).hasMessageContaining("has no lock");
        assertThat(failure(List.of("a", "b"))).isNull();
    }

    private Throwable failure(List<String> skus) {
        Uni<Integer> sale = shop.sell(skus);
        return catchThrowable(() -> sale.await().atMost(Applications.PATIENCE));
    }
}
