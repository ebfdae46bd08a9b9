package io.reactivelock.fencing.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.SqlGuard;
import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.call.SqlPool;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import io.reactivelock.fencing.internal.fence.Fences;
import io.reactivelock.fencing.internal.once.SqlOnce;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import reactor.core.publisher.Mono;

/** A guard rejects its arguments before a subscription, so these tests need no server. */
class FenceArgumentsTest {
    private static final FencingToken TOKEN = new FencingToken(33, new Holder(1, 2));
    private static final String LONG = "x".repeat(1_000_000);
    private static final String CONNECTION = "connection";
    private static final CallRunner<String> RUNNER = new CallRunner<>(unusedPool(), FencingGuardOptions.defaults());
    private static final SqlGuard<String> GUARD = new SqlGuard<>("pool", RUNNER);

    private final Fences fences = GUARD.leases().fences();

    @SuppressWarnings("unchecked") // a proxy has no type arguments
    private static SqlPool<String> unusedPool() {
        return (SqlPool<String>) Proxy.newProxyInstance(
                SqlPool.class.getClassLoader(),
                new Class<?>[] {SqlPool.class},
                (pool, method, _) -> switch (method.getName()) {
                    case "dialect" -> new PostgresDialect((SqlPool<?>) pool, FencingGuardOptions.defaults());
                    case "source" -> "pool";
                    default -> null;
                });
    }

    static Stream<Function<String, Object>> callsWithAName() {
        return Stream.of(
                name -> GUARD.enforce(name, "id"),
                GUARD::lift,
                GUARD::highestToken,
                name -> GUARD.fenceOff(name, 1),
                name -> GUARD.advance(name, TOKEN),
                name -> GUARD.advance(Map.of("a", TOKEN, name, TOKEN)),
                name -> GUARD.check(CONNECTION, name, TOKEN),
                name -> GUARD.check(CONNECTION, Map.of(name, TOKEN)),
                name -> GUARD.write(name, TOKEN, null, Mono::just),
                name -> GUARD.write(name, TOKEN, "payment", Mono::just),
                name -> GUARD.write("a", TOKEN, name, Mono::just),
                name -> GUARD.update(name, TOKEN, "DELETE FROM stock"),
                name -> new SqlOnce<>(RUNNER, name, false),
                name -> new SqlOnce<>(RUNNER, "a", false).lookUp(name));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("callsWithAName")
    void nameHas1To512CharactersAndNoNul(Function<String, Object> call) {
        assertThat(call.apply("x".repeat(512))).isNotNull();

        for (String name : List.of("", "x".repeat(513), "\0x", LONG)) {
            assertRejected(call, name);
        }
    }

    @Test
    void argumentsBeyondTheirLimitsAreRejected() {
        assertRejected(expression -> GUARD.enforce("stock", expression), "");
        assertRejected(expression -> GUARD.enforce("stock", expression), LONG);
        assertRejected(sql -> GUARD.update("a", TOKEN, sql), "SELECT '" + LONG + "'");
        assertRejected(count -> GUARD.advance(tokens(count)), 0);
        assertRejected(count -> GUARD.check(CONNECTION, tokens(count)), 0);
        assertRejected(count -> GUARD.check(CONNECTION, tokens(count)), FenceLimits.MAX_RESOURCES + 1);
        assertRejected(upTo -> GUARD.fenceOff("a", upTo), 0L);
        assertRejected(upTo -> GUARD.fenceOff("a", upTo), FenceLimits.MAX_TOKEN + 1);
    }

    @Test
    void highestTokenIsAcceptedAndNamedInTheMessage() { // E19
        FencingToken highest = new FencingToken(FenceLimits.MAX_TOKEN, TOKEN.holder());

        assertThat(fences.describe("write to", new TreeMap<>(Map.of("a", highest))))
                .isEqualTo("write to resource 'a' with token 4611686018427387904");
    }

    @Test
    void tokenOfAnotherLockIsRejected() { // E3
        assertRejected(token -> GUARD.check(CONNECTION, "a", token), new FencingToken(7, TOKEN.holder(), "b"));
    }

    @Test
    void aCallForManyResourcesHasAShortDescription() {
        assertThat(fences.describe("check of", tokens(FenceLimits.MAX_RESOURCES)))
                .endsWith("and 9999 more")
                .hasSizeLessThan(300);
    }

    private static <T> void assertRejected(Function<T, Object> call, T argument) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> assertThat(call.apply(argument)).isNotNull())
                .satisfies(e -> assertThat(e.getMessage()).hasSizeLessThan(400));
    }

    private static SortedMap<String, FencingToken> tokens(int count) {
        SortedMap<String, FencingToken> tokens = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            tokens.put(i + "x".repeat(500), TOKEN);
        }
        return tokens;
    }
}
