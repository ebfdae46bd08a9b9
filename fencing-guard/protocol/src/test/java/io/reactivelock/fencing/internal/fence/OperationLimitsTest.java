package io.reactivelock.fencing.internal.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class OperationLimitsTest {
    @Test
    @DisplayName("R9: an age is rounded up, so that no id is deleted early")
    void roundsTheAgeUp() {
        assertThat(OperationLimits.ageInSeconds(Duration.ofSeconds(1))).isEqualTo(1);
        assertThat(OperationLimits.ageInSeconds(Duration.ofMillis(1001))).isEqualTo(2);
    }

    @Test
    void rejectsAnAgeBelowOneSecond() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> OperationLimits.ageInSeconds(Duration.ofMillis(999)))
                .withMessageContaining("at least 1 second");
    }

    @Test
    void rejectsAResultAboveItsLimit() {
        assertThat(OperationLimits.requireResult("abc", 3)).isEqualTo("abc");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> OperationLimits.requireResult("abc", 2))
                .withMessageContaining("at most 2 characters, but had 3");
    }
}
