package io.reactivelock.shared.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SharesTest {
    @Test
    @DisplayName("I8: exactly the limit's number of shares fit into the total")
    void eachLimitHasItsOwnShare() {
        for (int limit = 2; limit <= 1_000; limit++) {
            int count = Shares.oneOf(limit).count();

            assertThat(Shares.TOTAL / count).isEqualTo(limit);
            assertThat(Shares.describe(count, Shares.TOTAL)).isEqualTo("1 of " + limit);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            5       | 2 1                  | 3 of 5 permits
            1000000 | 333333 333333        | 2 of 3 permits
            1000000 | 333333 200000 200000 | 2 of 5 permits, 1 of 3 permits
            1000000 | 1 1                  | read lock
            1000000 | 1000000              | write lock
            1000000 | 400000               | 400000 of 1000000
            """)
    void describesAllHolders(int total, String counts, String expected) {
        List<ListedHold> holds = Stream.of(counts.split(" "))
                .map(count -> new ListedHold(new Holder(1, 1), Integer.parseInt(count), 1, Duration.ofSeconds(1), null))
                .toList();

        assertThat(Shares.describe(new ListedLock("export", total, holds, 0, List.of())))
                .isEqualTo(expected);
    }
}
