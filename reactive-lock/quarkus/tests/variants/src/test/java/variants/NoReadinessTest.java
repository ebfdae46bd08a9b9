package variants;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.test.QuarkusUnitTest;
import jakarta.enterprise.inject.Instance;
import jakarta.inject.Inject;
import org.eclipse.microprofile.health.HealthCheck;
import org.eclipse.microprofile.health.Readiness;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class NoReadinessTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION =
            Applications.with("smallrye-health").overrideConfigKey("management.health.reactive-lock.enabled", "FALSE");

    @Inject
    @Readiness
    Instance<HealthCheck> checks;

    @Test
    void theSettingAlsoWorksInUpperCase() {
        assertThat(checks.stream()).isEmpty();
    }
}
