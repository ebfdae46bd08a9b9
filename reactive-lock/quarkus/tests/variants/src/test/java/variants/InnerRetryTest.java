package variants;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.test.QuarkusUnitTest;
import jakarta.inject.Inject;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class InnerRetryTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with(List.of(Flaky.class), "smallrye-fault-tolerance");

    @Inject
    Flaky flaky;

    @Test
    void retriesUnderTheSameLeaseByDefault() {
        List<Long> tokens = new ArrayList<>();

        flaky.run(tokens);

        assertThat(tokens).hasSize(2).containsOnly(tokens.get(0));
    }
}
