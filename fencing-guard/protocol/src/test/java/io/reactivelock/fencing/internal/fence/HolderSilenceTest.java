package io.reactivelock.fencing.internal.fence;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.session.FenceCall;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HolderSilenceTest {
    @ParameterizedTest
    @CsvSource({"PT0S, PT1S, 90", "PT6S, PT6S, 15", "PT30S, PT30S, 0", "PT1H, PT30S, 0"})
    void limitFollowsTheLeaseFromOneSecondToTheIdleTimeout(Duration remaining, Duration limit, long keepAlives) { // E13
        assertThat(HolderSilence.of(remaining, FencingGuardOptions.defaults()))
                .isEqualTo(new HolderSilence(limit, keepAlives));
    }

    @Test
    void limitReplacesTheIdleTimeoutOfACheck() { // E13
        HolderSilence silence = new HolderSilence(Duration.ofSeconds(6), 15);

        assertThat(silence.interval()).hasSeconds(2);
        assertThat(silence.in(new FenceCall("check", "sql", 0, List.of("a", 5_000, 30_000))))
                .isEqualTo(new FenceCall("check", "sql", 0, List.of("a", 5_000, 6_000)));
    }
}
