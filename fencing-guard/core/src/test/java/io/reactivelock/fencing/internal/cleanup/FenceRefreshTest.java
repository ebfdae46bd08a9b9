package io.reactivelock.fencing.internal.cleanup;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.FencingGuardOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

class FenceRefreshTest {
    @ParameterizedTest
    @CsvSource({"8, 96, 24", "0, 360, 90", "365, 360, 90"})
    @DisplayName("E19: refreshes after half the age, which is at most the default, and tries again after each eighth")
    void refreshesAfterHalfTheAge(int ageDays, long firstHour, long stepHours) {
        List<Long> hours = new ArrayList<>();
        long[] hour = {0};
        FenceRefresh refresh = new FenceRefresh(
                FencingGuardOptions.defaults().cleanupAge(Duration.ofDays(ageDays)), (tokens, minAge) -> {
                    hours.add(hour[0]);
                    return Mono.error(new IllegalStateException("as planned"));
                });

        while (++hour[0] <= firstHour + stepHours) {
            refresh.onRenewed(token(1), TimeUnit.HOURS.toNanos(hour[0] - 1), TimeUnit.HOURS.toNanos(hour[0]));
        }

        assertThat(hours).containsExactly(firstHour, firstHour + stepHours);
    }

    @Test
    void leasesThatBecomeDueDuringARefreshShareTheNextOne() {
        List<List<FencingToken>> runs = new ArrayList<>();
        Sinks.Empty<Void> reply = Sinks.empty();
        FenceRefresh refresh = new FenceRefresh(FencingGuardOptions.defaults(), (tokens, minAge) -> {
            runs.add(tokens);
            return reply.asMono();
        });

        for (int value = 1; value <= 3; value++) {
            refresh.onRenewed(token(value), 0, TimeUnit.DAYS.toNanos(15));
        }
        reply.tryEmitEmpty().orThrow();

        assertThat(runs).containsExactly(List.of(token(1)), List.of(token(2), token(3)));
    }

    private static FencingToken token(long value) {
        return new FencingToken(value, new Holder(1, value));
    }
}
