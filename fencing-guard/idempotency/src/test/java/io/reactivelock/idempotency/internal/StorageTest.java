package io.reactivelock.idempotency.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.idempotency.IdempotencyOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class StorageTest {
    private static final IdempotencyOptions OPTIONS = IdempotencyOptions.defaults();

    @Test
    @DisplayName("R7: the default limit fits MySQL's TEXT, and the highest limit fits Once")
    void limitsFitTheirStorage() {
        assertThat(Storage.maxResult(OPTIONS)).isLessThanOrEqualTo(65_535);
        assertThat(Storage.maxResult(OPTIONS.maxResponseBody(4 * 1024 * 1024))).isLessThanOrEqualTo(8_000_000);
    }

    @ParameterizedTest
    @DisplayName("R7: the largest response fits the limit for results")
    @ValueSource(ints = {1, 2, 3, 32 * 1024, 4 * 1024 * 1024})
    void theLargestResponseFits(int size) {
        IdempotencyOptions options = OPTIONS.maxResponseBody(size);
        Attempt.Request request = new Attempt.Request(
                "POST", "/", "application/json", List.of(), () -> " {}".getBytes(UTF_8), "shop.example", "shop");
        Attempt attempt = new Attempt(options, null, "key", request);
        attempt.begin(List.of());

        String result = attempt.answer(
                new Response(200, List.of(Map.entry("A", "b".repeat(StoredResponse.MAX_HEADERS - 5))), new byte[size]),
                false);

        assertThat(result.length()).isLessThanOrEqualTo(Storage.maxResult(options));
    }

    @ParameterizedTest
    @CsvSource({"PT0.001S, PT0.001S", "PT30S, PT0.1S", "PT1H, PT0.001S", "PT0.001S, PT1H"})
    void noTimeoutOfTheGuardEndsARequestEarly(Duration timeLimit, Duration maxWait) {
        FencingGuardOptions guard =
                Storage.guardOptions(OPTIONS.timeLimit(timeLimit).maxWait(maxWait));

        assertThat(guard.lockTimeout()).isEqualTo(timeLimit);
        assertThat(guard.idleInTransactionTimeout()).isGreaterThan(timeLimit);
        assertThat(guard.replyTimeout()).isGreaterThan(maxWait.plusSeconds(1));
    }
}
