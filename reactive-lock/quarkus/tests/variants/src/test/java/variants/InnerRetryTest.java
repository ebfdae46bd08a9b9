package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quarkus.test.QuarkusUnitTest;
import io.reactivelock.quarkus.Locked;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import org.eclipse.microprofile.faulttolerance.Retry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class InnerRetryTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with(
                    List.of(Flaky.class), "smallrye-fault-tolerance", "scheduler")
            .overrideConfigKey("quarkus.scheduler.start-mode", "halted");

    @Singleton
    static class Billing {
        private int starts;

        @Retry
        @Locked(value = "job:bill", period = "{day}", fenced = false)
        Integer bill(LocalDate day) {
            if (++starts == 1) {
                throw new IllegalStateException("first attempt");
            }
            return starts;
        }
    }

    @Inject
    Flaky flaky;

    @Inject
    Billing billing;

    @Test
    void aJobDoesNotRunAgainAfterItsLastRetry() {
        assertThatThrownBy(flaky::job).hasMessage("start 2");

        flaky.job();

        assertThat(flaky.jobStarts).isEqualTo(2);
    }

    @Test
    void retriesWithinTheRunOfAGivenPeriod() {
        LocalDate day = LocalDate.of(2030, 1, 1);

        assertThat(billing.bill(day)).isEqualTo(2);
        assertThat(billing.bill(day)).isNull();
    }

    @Test
    void retriesUnderTheSameLeaseByDefault() {
        List<Long> tokens = new ArrayList<>();

        flaky.run(tokens);

        assertThat(tokens).hasSize(2).containsOnly(tokens.get(0));
    }
}
