package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quarkus.test.QuarkusUnitTest;
import jakarta.inject.Inject;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class OuterRetryTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with(
                    List.of(Flaky.class), "smallrye-fault-tolerance", "scheduler")
            .overrideConfigKey("quarkus.scheduler.start-mode", "halted")
            .overrideConfigKey("mp.fault.tolerance.interceptor.priority", "180");

    @Inject
    Flaky flaky;

    @Test
    void repeatsTheFailedRunOfAJob() {
        assertThatThrownBy(flaky::job).hasMessage("start 2");
    }

    @Test
    void acquiresTheLockForEachAttemptWithTheAdvisedPriority() {
        List<Long> tokens = new ArrayList<>();

        flaky.run(tokens);

        assertThat(tokens).hasSize(2).doesNotHaveDuplicates();
    }
}
