package io.reactivelock.idempotency;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class IdempotencyOptionsTest {
    private static final IdempotencyOptions DEFAULTS = IdempotencyOptions.defaults();

    @Test
    void aSetterKeepsTheOtherValuesAndTheOriginal() {
        Set<String> methods = new HashSet<>(Set.of("PUT"));
        IdempotencyOptions changed = DEFAULTS.consumer("payments")
                .required(true)
                .methods(methods)
                .maxKeyLength(1)
                .maxRequestBody(2)
                .maxResponseBody(3)
                .expiry(Duration.ofSeconds(4))
                .sweepInterval(Duration.ofSeconds(5))
                .maxWait(Duration.ofSeconds(6))
                .timeLimit(Duration.ofSeconds(7))
                .storeServerErrors(true)
                .consumer("orders");
        methods.clear();

        assertThat(values(changed)).hasToString("[orders, true, PUT, 1, 2, 3, PT4S, PT5S, PT6S, PT7S, true]");
        assertThat(values(DEFAULTS))
                .hasToString(
                        "[idempotency-key, false, PATCH POST, 255, 1048576, 32768, PT24H, PT5M, PT0.1S, PT30S, false]");
    }

    @Test
    void aValueOutsideItsRangeFailsWithTheRule() {
        rejects(it -> it.consumer(""), "consumer must have 1 to 512");
        rejects(it -> it.consumer("x".repeat(513)), "consumer must have 1 to 512");
        rejects(it -> it.consumer("a\0"), "without NUL");
        rejects(it -> it.methods(Set.of()), "one or more");
        rejects(it -> it.methods(Set.of("post")), "upper case");
        rejects(it -> it.maxKeyLength(1025), "max key length must be from 1 to 1024");
        rejects(it -> it.maxRequestBody(0), "max request body must be from 1");
        rejects(it -> it.maxResponseBody(4 * 1024 * 1024 + 1), "max response body must be from 1 to 4194304");
        rejects(it -> it.expiry(Duration.ofMillis(999)), "expiry must be from 1s");
        rejects(it -> it.sweepInterval(Duration.ZERO), "sweep interval must be from 1ms");
        rejects(it -> it.maxWait(Duration.ofNanos(1)), "max wait must be from 1ms");
        rejects(it -> it.timeLimit(Duration.ofSeconds(Long.MAX_VALUE)), "time limit must be from 1ms to 1h");
    }

    private static void rejects(UnaryOperator<IdempotencyOptions> change, String rule) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> change.apply(DEFAULTS))
                .withMessageContaining(rule);
    }

    private static List<Object> values(IdempotencyOptions options) {
        return List.of(
                options.consumer(),
                options.required(),
                String.join(" ", options.methods().stream().sorted().toList()),
                options.maxKeyLength(),
                options.maxRequestBody(),
                options.maxResponseBody(),
                options.expiry(),
                options.sweepInterval(),
                options.maxWait(),
                options.timeLimit(),
                options.storeServerErrors());
    }
}
