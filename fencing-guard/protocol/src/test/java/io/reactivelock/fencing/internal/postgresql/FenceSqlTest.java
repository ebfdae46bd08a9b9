package io.reactivelock.fencing.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The R2DBC guard's tests run this SQL on a server. */
class FenceSqlTest {
    private static final FencingToken TOKEN = new FencingToken(7, new Holder(1, 2));
    private static final String HOLDER = TOKEN.holder().toString();
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$(\\d+)");

    @ParameterizedTest
    @ValueSource(strings = {"UPDATE account SET balance = $1 WHERE id = $2", "INSERT INTO account VALUES ($1)"})
    void parametersOfTheFenceFollowTheUsersOwn(String sql) {
        FencedStatement fenced = FenceSql.fenced(sql, 5_000);
        Stream<Integer> placeholders =
                PLACEHOLDER.matcher(fenced.text()).results().map(match -> Integer.valueOf(match.group(1)));
        List<Integer> bound =
                IntStream.rangeClosed(1, fenced.parameters() + 3).boxed().toList();

        assertThat(placeholders).hasSameElementsAs(bound);
    }

    @Test
    void conditionOfTheUserCannotBypassTheFence() { // E1
        FencedStatement fenced = FenceSql.fenced("DELETE FROM account WHERE id = 1 OR true", 5_000);

        assertThat(fenced.text())
                .startsWith("DELETE FROM account WHERE coalesce((SELECT true FROM fencing_guard")
                .contains("FOR UPDATE), fencing_guard_refused_v1($1")
                .endsWith(" AND ( id = 1 OR true\n)");
    }

    @Test
    void leasesPrecedeTheOtherValues() {
        List<Map.Entry<String, FencingToken>> leases =
                List.of(Map.entry("a", new FencingToken(8, TOKEN.holder())), Map.entry("b", TOKEN));

        assertThat(FenceSql.values("a", TOKEN, 5_000)).containsExactly("a", 7L, HOLDER, 5_000);
        assertThat(FenceSql.arrays(leases, 5_000))
                .containsExactly(new String[] {"a", "b"}, new Long[] {8L, 7L}, new String[] {HOLDER, HOLDER}, 5_000);
    }
}
