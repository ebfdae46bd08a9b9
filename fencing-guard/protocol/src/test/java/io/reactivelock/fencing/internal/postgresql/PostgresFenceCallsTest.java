package io.reactivelock.fencing.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import io.reactivelock.fencing.internal.session.FenceCall;
import io.reactivelock.fencing.postgresql.RowFence;
import java.time.Duration;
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
class PostgresFenceCallsTest {
    private static final FencingToken TOKEN = new FencingToken(7, new Holder(1, 2));
    private static final RowFence ROWS = RowFence.of("account", "id", "account:");
    private static final String UPDATE = "UPDATE account SET balance = $1 WHERE id = $2";
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$(\\d+)");

    private final PostgresFence fence = PostgresFence.create(FencingGuardOptions.defaults());

    static Stream<Function<PostgresFence, FenceCall>> calls() {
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
                fence -> fence.once("a", "payment"),
                fence -> OperationCalls.remember(
                        "a", "payment", "x".repeat(FenceLimits.MAX_RESULT), FenceLimits.MAX_RESULT),
                fence -> PostgresFence.forget(Duration.ofSeconds(1), 100),
                fence -> fence.update("a", TOKEN, UPDATE),
                fence -> fence.update("a", TOKEN, "INSERT INTO account VALUES ($1)"),
                fence -> fence.confirm("a", TOKEN),
                fence -> fence.fenceRows(ROWS),
                fence -> fence.advance(ROWS, "1", TOKEN),
                fence -> fence.update(ROWS, "1", TOKEN, UPDATE),
                fence -> fence.confirm(ROWS, "1", TOKEN));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("calls")
    void parametersFillThePlaceholdersAfterTheUsersOwn(Function<PostgresFence, FenceCall> method) {
        FenceCall call = method.apply(fence);
        Stream<Integer> placeholders =
                PLACEHOLDER.matcher(call.sql()).results().map(match -> Integer.valueOf(match.group(1)));
        List<Integer> bound = IntStream.rangeClosed(
                        1, call.first() + call.parameters().size())
                .boxed()
                .toList();

        assertThat(placeholders).hasSameElementsAs(bound);
    }

    static Stream<BiConsumer<PostgresFence, String>> callsWithAName() {
        return Stream.of(
                (fence, name) -> fence.enforce(name, "id"),
                (fence, name) -> fence.lift(name),
                (fence, name) -> fence.advance(name, TOKEN),
                (fence, name) -> fence.check(name, TOKEN),
                (fence, name) -> fence.check(Map.of(name, TOKEN)),
                (fence, name) -> fence.checkOnce(name, TOKEN, "payment"),
                (fence, name) -> fence.checkOnce("a", TOKEN, name),
                (fence, name) -> fence.once(name, "payment"),
                (fence, name) -> fence.once("a", name),
                (fence, name) -> fence.write(name, TOKEN),
                (fence, name) -> fence.update(name, TOKEN, UPDATE),
                (fence, name) -> fence.confirm(name, TOKEN),
                (fence, name) -> fence.advance(RowFence.of("account", "id", ""), name, TOKEN),
                (fence, name) -> RowFence.of(name, "id", ""),
                (fence, name) -> RowFence.of("account", name, ""));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("callsWithAName")
    void nameHas1To512CharactersAndNoNul(BiConsumer<PostgresFence, String> call) {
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
        assertThatIllegalArgumentException()
                .isThrownBy(() -> OperationCalls.remember(
                        "a", "payment", "x".repeat(FenceLimits.MAX_RESULT + 1), FenceLimits.MAX_RESULT));
        assertThatIllegalArgumentException().isThrownBy(() -> PostgresFence.forget(Duration.ofMillis(999), 100));
        assertThatIllegalArgumentException().isThrownBy(() -> fence.enforce("account", ""));
    }

    @Test
    void highestTokenIsAcceptedAndNamedInTheMessage() { // E19
        assertThat(fence.write("a", new FencingToken(FenceLimits.MAX_TOKEN, TOKEN.holder())))
                .isEqualTo("write to resource 'a' with token 4611686018427387904");
    }

    @Test
    void rowBelongsToTheResourceWithItsPrefix() {
        assertThat(fence.advance(ROWS, "1", TOKEN).parameters()).startsWith("account", "id", "1", "account:1", 7L);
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
    void rowFenceAddsAConditionOnTheQuotedColumn() { // E1
        String sql = fence.update(RowFence.of("account", "a\"b", ""), "1", TOKEN, "DELETE FROM account")
                .sql();

        assertThat(sql).startsWith("DELETE FROM account\nWHERE (\"a\"\"b\")").endsWith("$3::pg_catalog.text");
    }

    @Test
    void rowFenceRejectsAnInsert() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> fence.update(ROWS, "1", TOKEN, "INSERT INTO account VALUES (1)"));
    }

    @Test
    void statementIsParsedOnceUnlessItIsVeryLong() {
        FencedStatements statements = new FencedStatements(WriteStatement::sql);
        String veryLong = UPDATE + " OR false".repeat(2_000);

        assertThat(statements.of(UPDATE)).isSameAs(statements.of(UPDATE));
        assertThat(statements.of(veryLong)).isNotSameAs(statements.of(veryLong));
    }

    @Test
    void cacheKeepsAtMostAThousandStatements() { // G7
        FencedStatements statements = new FencedStatements(WriteStatement::sql);
        FencedStatement first = statements.of(UPDATE);
        IntStream.range(0, 1_000).forEach(id -> statements.of("DELETE FROM account WHERE id = " + id));

        assertThat(statements.of(UPDATE)).isNotSameAs(first).isSameAs(statements.of(UPDATE));
    }
}
