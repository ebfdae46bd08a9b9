package io.reactivelock.fencing.internal.fence;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.FencingGuardOptions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.util.context.Context;

class KeepAliveTest {
    @ParameterizedTest
    @CsvSource({"PT0S, PT1S, 90", "PT6S, PT6S, 15", "PT30S, PT30S, 0", "PT1H, PT30S, 0"})
    void limitFollowsTheLeaseFromOneSecondToTheIdleTimeout(Duration remaining, Duration limit, long count) { // E13
        KeepAlive keepAlive = KeepAlive.of(() -> remaining, Duration.ofSeconds(30));

        assertThat(keepAlive.limit()).isEqualTo(limit);
        assertThat(keepAlive.count()).isEqualTo(count);
    }

    @Test
    void anUnknownLeaseKeepsTheIdleTimeoutAndSendsNothing() { // E13
        FencingToken token = new FencingToken(7, new Holder(1, 2));

        KeepAlive keepAlive = KeepAlive.of(Context.empty(), List.of(token), FencingGuardOptions.defaults());

        assertThat(keepAlive.limit()).hasSeconds(30);
        assertThat(keepAlive.count()).isZero();
    }
}
