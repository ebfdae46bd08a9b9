package io.reactivelock.internal;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class DurationsTest {
    @Test
    void callsAMinimumOfOneNanosecondPositive() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Durations.require("wait time", Duration.ZERO, Duration.ofNanos(1)))
                .withMessage("wait time must be positive and at most 365 days, but was 0ms");
    }
}
