package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
    void validationReportsAnArgumentThatGivesNoLockName() {
        assertThatThrownBy(() -> shop.sell(null)).isInstanceOf(ConstraintViolationException.class);

        assertThat(shop.sell(List.of("a", "b")).await().atMost(Applications.PATIENCE))
                .isEqualTo(2);
    }

    @Test
    void aValidArgumentWithoutALockNameFailsTheUni() {
        Uni<Integer> sale = shop.sell(List.of());

        assertThatIllegalArgumentException()
                .isThrownBy(() -> sale.await().atMost(Applications.PATIENCE))
                .withMessageContaining("has no lock");
    }
}
