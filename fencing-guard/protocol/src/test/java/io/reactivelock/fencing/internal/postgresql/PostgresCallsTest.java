package io.reactivelock.fencing.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import io.reactivelock.fencing.internal.session.FenceCall;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the calls that drivers get. The R2DBC guard's tests run their SQL on a server. */
class PostgresCallsTest {
    private static final FencingToken TOKEN = new FencingToken(7, new Holder(1, 2));
    private static final String UPDATE = "UPDATE account SET balance = $1 WHERE id = $2";
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$(\\d+)");

    private final PostgresCalls fence = PostgresCalls.create(FencingGuardOptions.defaults());

    static Stream<Function<PostgresCalls, FenceCall>> calls() {
        return Stream.of(
                fence -> fence.verifySchema(),
                fence -> fence.enforce("account", "'account:' || id"),
                fence -> fence.lift("account"),
                fence -> fence.advance("a", TOKEN),
                fence -> fence.advance(Map.of("a", TOKEN)).call(),
                fence -> fence.advance(Map.of("a", TOKEN, "b", TOKEN)).call(),
                fence -> fence.check("a", TOKEN),
                fence -> fence.check(BulkAdvanceTest.tokens(FenceLimits.MAX_RESOURCES)),
                fence -> fence.checkOnce("a", TOKEN, "payment"),
                fence -> fence.update("a", TOKEN, UPDATE),
                fence -> fence.update("a", TOKEN, "INSERT INTO account VALUES ($1)"),
                fence -> fence.confirm("a", TOKEN));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("calls")
    void parametersFillThePlaceholdersAfterTheUsersOwn(Function<PostgresCalls, FenceCall> method) {
        FenceCall call = method.apply(fence);
        Stream<Integer> placeholders =
                PLACEHOLDER.matcher(call.sql()).results().map(match -> Integer.valueOf(match.group(1)));
        List<Integer> bound = IntStream.rangeClosed(
                        1, call.first() + call.parameters().size())
                .boxed()
                .toList();

        assertThat(placeholders).hasSameElementsAs(bound);
    }

    static Stream<BiConsumer<PostgresCalls, String>> callsWithAName() {
        return Stream.of(
                (fence, name) -> fence.enforce(name, "id"),
                (fence, name) -> fence.lift(name),
                (fence, name) -> fence.advance(name, TOKEN),
                (fence, name) -> fence.check(name, TOKEN),
                (fence, name) -> fence.check(Map.of(name, TOKEN)),
                (fence, name) -> fence.checkOnce(name, TOKEN, "payment"),
                (fence, name) -> fence.checkOnce("a", TOKEN, name),
                (fence, name) -> fence.write(name, TOKEN),
                (fence, name) -> fence.update(name, TOKEN, UPDATE),
                (fence, name) -> fence.confirm(name, TOKEN));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("callsWithAName")
    void nameHas1To512CharactersAndNoNul(BiConsumer<PostgresCalls, String> call) {
        call.accept(fence, "x".repeat(512));

        for (String name : List.of("", "x".repeat(513), "\0x")) {
            assertThatIllegalArgumentException().isThrownBy(() -> call.accept(fence, name));
        }
    }

    @Test
    void argumentsBeyondTheirLimitsAreRejected() {
        assertThatIllegalArgumentException().isThrownBy(() -> fence.check(Map.of()));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> fence.check(BulkAdvanceTest.tokens(FenceLimits.MAX_RESOURCES + 1)));
        assertThatIllegalArgumentException().isThrownBy(() -> fence.enforce("account", ""));
    }

    @Test
    void highestTokenIsAcceptedAndNamedInTheMessage() { // E19
        assertThat(fence.write("a", new FencingToken(FenceLimits.MAX_TOKEN, TOKEN.holder())))
                .isEqualTo("write to resource 'a' with token 4611686018427387904");
    }

    @Test
    void tokenOfAnotherLockIsRejected() { // E3
        assertThatIllegalArgumentException()
                .isThrownBy(() -> fence.check("a", new FencingToken(7, TOKEN.holder(), "b")));
    }

    @Test
    void conditionOfTheUserCannotBypassTheFence() { // E1
        String sql = fence.update("a", TOKEN, "DELETE FROM account WHERE id = 1 OR true")
                .sql();

        assertThat(sql)
                .startsWith("DELETE FROM account WHERE coalesce((SELECT true FROM fencing_guard")
                .contains("FOR UPDATE), fencing_guard_refused_v1($1")
                .endsWith(" AND ( id = 1 OR true\n)");
    }

    @Test
    void statementIsRewrittenOnlyOnce() {
        assertThat(fence.update("a", TOKEN, UPDATE).sql())
                .isSameAs(fence.update("b", TOKEN, UPDATE).sql());
    }
}
