package io.reactivelock.sql.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RecentNamesTest {
    private final RecentNames names = new RecentNames();

    @Test
    @DisplayName("most of a thousand similar names are known, each once")
    void remembersMostSimilarNamesOnce() {
        IntStream.range(0, 1_000).forEach(i -> names.add("order:" + i));

        assertThat(removed("order:", 1_000)).isGreaterThan(900);
        assertThat(removed("order:", 1_000)).isZero();
    }

    @Test
    @DisplayName("G7: a full table forgets older names, and knows no other names")
    void aFullTableForgetsOlderNames() {
        IntStream.range(0, 100_000).forEach(i -> names.add("order:" + i));

        assertThat(removed("item:", 1_000)).isZero();
        assertThat(removed("order:", 100_000)).isBetween(10_000L, 20_000L);
    }

    private long removed(String prefix, int count) {
        return IntStream.range(0, count).filter(i -> names.remove(prefix + i)).count();
    }
}
