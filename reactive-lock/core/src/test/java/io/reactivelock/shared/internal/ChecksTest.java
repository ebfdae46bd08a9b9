package io.reactivelock.shared.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ChecksTest {
    private static final Duration MIN = Duration.ofSeconds(1);
    private static final Duration MAX = Duration.ofSeconds(9);

    @Test
    void acceptsBothEndsOfARange() {
        assertThat(Checks.inRange("size", 1, 1, 9)).isEqualTo(1);
        assertThat(Checks.inRange("size", 9, 1, 9)).isEqualTo(9);
        assertThat(Checks.inRange("wait", MIN, MIN, MAX)).isEqualTo(MIN);
        assertThat(Checks.inRange("wait", MAX, MIN, MAX)).isEqualTo(MAX);
    }

    @Test
    void refusesAValueOutsideItsRangeWithTheRule() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Checks.inRange("size", 0, 1, 9))
                .withMessage("size must be from 1 to 9, but was 0");
        assertThatIllegalArgumentException().isThrownBy(() -> Checks.inRange("size", 10, 1, 9));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Checks.inRange("wait", Duration.ZERO, MIN, MAX))
                .withMessage("wait must be from 1s to 9s, but was 0ms");
        assertThatIllegalArgumentException().isThrownBy(() -> Checks.inRange("wait", MAX.plusNanos(1), MIN, MAX));
    }

    @Test
    void refusesOnlyUnpairedSurrogates() {
        String pair = Character.toString(0x1f512);
        assertThatNoException().isThrownBy(() -> Checks.validUnicode("resource", pair));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Checks.validUnicode("resource", pair.substring(1)))
                .withMessage("resource must be valid Unicode, but had an unpaired surrogate");
    }
}
