package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.quarkus.test.QuarkusProdModeTest;
import io.reactivelock.quarkus.Locked;
import jakarta.annotation.Priority;
import jakarta.enterprise.inject.Alternative;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class AlternativesTest {
    @RegisterExtension
    static final QuarkusProdModeTest APPLICATION = new QuarkusProdModeTest()
            .withApplicationRoot(jar -> jar.addClasses(Sales.class, Discounts.class, Producers.class))
            .assertBuildException(error -> assertThat(error)
                    .hasStackTraceContaining("Discounts.sell overrides a locked method")
                    .hasStackTraceContaining("Sales has no effect on an object that a producer creates"));

    static class Sales {
        @Locked("item")
        void sell() {}
    }

    @Singleton
    @Alternative
    @Priority(1)
    static class Discounts extends Sales {
        @Override
        void sell() {}
    }

    static class Producers {
        @Produces
        @Alternative
        @Priority(2)
        Sales sales() {
            return new Sales();
        }
    }

    @Test
    void anAlternativeWithoutTheLockFailsTheProductionBuild() {
        fail("The build should have failed");
    }
}
