package io.reactivelock.fencing.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class OperationCallsTest {
    @Test
    @DisplayName("R9: an age is rounded up, so that no id is deleted early")
    void roundsTheAgeUp() {
        assertThat(OperationCalls.forget("c", Duration.ofSeconds(1), 7).parameters())
                .containsExactly("c", 1L, 7);
        assertThat(OperationCalls.forget("c", Duration.ofMillis(1001), 7).parameters())
                .containsExactly("c", 2L, 7);
    }

    @Test
    void rejectsBadArguments() {
        assertThatThrownBy(() -> OperationCalls.forget("", Duration.ofSeconds(1), 7))
                .hasMessage("resource must not be empty");
        assertThatThrownBy(() -> OperationCalls.forget("c", Duration.ofMillis(999), 7))
                .hasMessageContaining("at least 1 second");
        assertThatThrownBy(() -> OperationCalls.remember("c", "id", "abc", 2))
                .hasMessageContaining("at most 2 characters, but had 3");
    }
}
