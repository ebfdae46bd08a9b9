package io.reactivelock.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.FencingGuardException.Kind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FencingGuardExceptionTest {
    @ParameterizedTest
    @CsvSource({"PERMANENT, false, false", "TRANSIENT, true, false", "UNKNOWN, false, true"})
    void kindTellsWhetherARetryIsUsefulAndSafe(Kind kind, boolean isTransient, boolean isUnknown) { // E9
        FencingGuardException failure = new FencingGuardException(kind, "test", null);

        assertThat(failure.isTransient()).isEqualTo(isTransient);
        assertThat(failure.isOutcomeUnknown()).isEqualTo(isUnknown);
    }

    @Test
    void aRunningAttemptIsOneKindOfTransientFailure() { // T10
        FencingGuardException running = FencingGuardException.stillRunning("operation", new Exception("timeout"));
        FencingGuardException other = new FencingGuardException(running.kind(), "deadlock", null);

        assertThat(running.kind()).isEqualTo(FencingGuardException.Kind.TRANSIENT);
        assertThat(running.isStillRunning()).isTrue();
        assertThat(other.isStillRunning()).isFalse();
    }

    @Test
    void excerptCutsAfter200Characters() {
        String longest = "x".repeat(200);

        assertThat(FencingGuardException.excerpt(longest)).isEqualTo(longest);
        assertThat(FencingGuardException.excerpt(longest + "y")).isEqualTo(longest + "... (201 characters)");
    }

    @Test
    void excerptSplitsNoSurrogatePair() {
        String start = "x".repeat(199);

        assertThat(FencingGuardException.excerpt(start + Character.toString(0x1F512)))
                .isEqualTo(start + "... (201 characters)");
    }
}
