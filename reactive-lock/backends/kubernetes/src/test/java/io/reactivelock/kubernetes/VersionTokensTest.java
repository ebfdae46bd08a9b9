package io.reactivelock.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VersionTokensTest {
    @ParameterizedTest
    @ValueSource(longs = {1, 1L << 41, 1L << 43, 1_760_000_000_000_000_000L, (1L << 62) + 1, Long.MAX_VALUE - 2})
    @DisplayName("D1: the tokens of a grant stay within the floor of the next version, and within a guard's range")
    void leavesRoomForAGrant(long version) {
        VersionTokens tokens = new VersionTokens();
        tokens.see(version);

        assertThat(tokens.floor()).isPositive();
        assertThat(tokens.floor() + tokens.perGrant())
                .isLessThanOrEqualTo(VersionTokens.floorOf(version + 1))
                .isLessThanOrEqualTo(1L << 62);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 1L << 42, (1L << 43) - 1})
    @DisplayName("D1: the floor is that of the release 2026-12-31, for each version that this release accepts")
    void keepsTheReleasedFloor(long version) {
        assertThat(VersionTokens.floorOf(version)).isEqualTo(Math.multiplyExact(version, 1 << 20));
    }
}
