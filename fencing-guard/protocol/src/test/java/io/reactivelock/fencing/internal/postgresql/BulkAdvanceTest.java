package io.reactivelock.fencing.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.FencingGuardOptions;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BulkAdvanceTest {
    private static final FencingToken TOKEN = new FencingToken(7, new Holder(1, 2));
    private static final String HOLDER = TOKEN.holder().toString();

    private final PostgresCalls fence = PostgresCalls.create(FencingGuardOptions.defaults());

    @Test
    void resourcesAreSentInTheOrderOfTheirNames() { // E15
        BulkAdvance advance = fence.advance(Map.of("b", TOKEN, "a", new FencingToken(8, TOKEN.holder())));

        assertThat(advance.call().what()).isEqualTo("advance of 2 resources, including 'a'");
        assertThat(advance.call().parameters())
                .containsExactly(new String[] {"a", "b"}, new Long[] {8L, 7L}, new String[] {HOLDER, HOLDER}, 5_000);
        assertThat(advance.isDone()).isFalse();
        assertThat(advance.answered(2).isDone()).isTrue();
    }

    @Test
    void resourceThatStopsABatchIsSentAloneAndTheRestTogether() {
        BulkAdvance advance = fence.advance(tokens(4));
        assertThat(advance.advanced(1)).containsExactly(Map.entry("r0", TOKEN));

        BulkAdvance alone = advance.answered(1);
        assertThat(alone.call().sql()).isEqualTo(FenceSql.ADVANCE_ONE);
        assertThat(alone.call().parameters()).containsExactly("r1", 7L, HOLDER, 5_000);
        assertThat(alone.answered(1).call().what()).isEqualTo("advance of 2 resources, including 'r2'");
    }

    @Test
    void batchHasAtMostAHundredResources() {
        BulkAdvance advance = fence.advance(tokens(102));

        assertThat(advance.call().what()).startsWith("advance of 100 resources");
        assertThat(advance.answered(100).call().what()).startsWith("advance of 2 resources");
    }

    @Test
    void badTokensAreRejectedBeforeAnyIsSent() {
        assertThatIllegalArgumentException().isThrownBy(() -> fence.advance(Map.of()));
        assertThatIllegalArgumentException().isThrownBy(() -> fence.advance(Map.of("a", TOKEN, "", TOKEN)));
    }

    static Map<String, FencingToken> tokens(int count) {
        return IntStream.range(0, count).boxed().collect(Collectors.toMap(i -> "r" + i, i -> TOKEN));
    }
}
