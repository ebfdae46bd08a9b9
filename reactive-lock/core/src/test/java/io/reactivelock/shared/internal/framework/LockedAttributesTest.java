package io.reactivelock.shared.internal.framework;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LockedAttributesTest {
    @ParameterizedTest
    @CsvSource({
        "'', 1",
        "several permits fail retried, 1",
        "several mode, 1",
        "oncePerPeriod catchUp retried, 20",
        "period, 3"
    })
    void acceptsAttributesThatAgree(String attributes, int attempts) {
        assertThatNoException().isThrownBy(of(attributes, attempts)::validate);
    }

    @ParameterizedTest
    @CsvSource({
        "oncePerPeriod, 0, from 1 to 20",
        "period, 21, from 1 to 20",
        "'', 2, add oncePerPeriod = true or period",
        "permits mode, 1, remove mode",
        "period oncePerPeriod, 1, keep period if the caller names the period",
        "period catchUp, 1, remove catchUp",
        "catchUp, 1, catchUp needs oncePerPeriod = true",
        "period several, 1, period needs a single lock",
        "oncePerPeriod several, 1, oncePerPeriod needs a single lock",
        "period permits, 1, move permits",
        "oncePerPeriod mode, 1, move mode",
        "period fail, 1, remove onBusy",
        "period retried, 1, replace that annotation with attempts"
    })
    void rejectsAContradictionAndNamesTheFix(String attributes, int attempts, String fix) {
        assertThatIllegalArgumentException()
                .isThrownBy(of(attributes, attempts)::validate)
                .withMessageContaining(fix);
    }

    private static LockedAttributes of(String attributes, int attempts) {
        Set<String> set = Set.of(attributes.split(" "));
        return new LockedAttributes(
                !set.contains("several"),
                set.contains("oncePerPeriod"),
                set.contains("period"),
                set.contains("catchUp"),
                attempts,
                set.contains("permits"),
                set.contains("mode"),
                set.contains("fail"),
                set.contains("retried"));
    }
}
