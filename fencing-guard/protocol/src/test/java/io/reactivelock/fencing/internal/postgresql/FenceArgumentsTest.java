package io.reactivelock.fencing.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class FenceArgumentsTest {
    private static final PostgresCalls FENCE = PostgresCalls.create(FencingGuardOptions.defaults());
    private static final FencingToken TOKEN = new FencingToken(33, new Holder(1, 2));
    private static final String LONG = "x".repeat(1_000_000);

    static Stream<ThrowingCallable> longArguments() {
        return Stream.of(
                () -> FENCE.advance(LONG, TOKEN),
                () -> FENCE.advance(Map.of("a", TOKEN, LONG, TOKEN)),
                () -> FENCE.checkOnce("a", TOKEN, LONG),
                () -> FENCE.enforce(LONG, "sku"),
                () -> FENCE.enforce("stock", LONG),
                () -> FENCE.lift(LONG),
                () -> FENCE.update(LONG, TOKEN, "DELETE FROM stock"),
                () -> FENCE.update("a", TOKEN, "SELECT '" + LONG + "'"));
    }

    @ParameterizedTest
    @MethodSource("longArguments")
    void rejectsAHugeArgumentWithAShortMessage(ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOf(IllegalArgumentException.class)
                .satisfies(e -> assertThat(e.getMessage()).hasSizeLessThan(400));
    }

    @Test
    void aCallForManyResourcesHasAShortDescription() {
        Map<String, FencingToken> tokens = IntStream.range(0, FenceLimits.MAX_RESOURCES)
                .mapToObj(i -> i + "x".repeat(500))
                .collect(Collectors.toMap(Function.identity(), name -> TOKEN));

        assertThat(FENCE.check(tokens).what()).contains("10000 resources").hasSizeLessThan(300);
        assertThat(FENCE.advance(tokens).call().what())
                .contains("100 resources")
                .hasSizeLessThan(300);
    }
}
