package io.reactivelock.fencing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.fencing.internal.turns.GuardObservation;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class FencingGuardOptionsTest {
    private final FencingGuardOptions defaults = FencingGuardOptions.defaults();

    @Test
    void eachOptionKeepsTheOthers() {
        FencingGuardObserver observer = new FencingGuardObserver() {};

        FencingGuardOptions options = defaults.observer(observer)
                .silenceLimit(Duration.ofSeconds(1))
                .grants(1)
                .lockTimeout(Duration.ofMillis(1))
                .idleInTransactionTimeout(Duration.ofDays(1))
                .replyTimeout(Duration.ofMillis(2));

        assertThat(options.observer()).isSameAs(observer);
        assertThat(options.grants()).isOne();
        assertThat(options.silenceLimit()).hasSeconds(1);
        assertThat(options.lockTimeout()).hasMillis(1);
        assertThat(options.idleInTransactionTimeout()).hasDays(1);
        assertThat(options.replyTimeout()).hasMillis(2);
    }

    @Test
    void valuesOutOfRangeAreRejected() {
        assertThatIllegalArgumentException().isThrownBy(() -> defaults.grants(0));
        assertThatIllegalArgumentException().isThrownBy(() -> defaults.lockTimeout(Duration.ofNanos(999_999)));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> defaults.replyTimeout(Duration.ofDays(1).plusNanos(1)));
    }

    @Test
    void silenceLimitIsZeroOrAtLeastASecond() {
        assertThat(defaults.silenceLimit()).hasMinutes(5);
        assertThat(defaults.silenceLimit(Duration.ZERO).silenceLimit()).isZero();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> defaults.silenceLimit(Duration.ofMillis(999)))
                .withMessage("silence limit must be from 1s to 1 day, or zero for no limit, but was 999ms");
        assertThatIllegalArgumentException().isThrownBy(() -> defaults.silenceLimit(Duration.ofSeconds(-1)));
        assertThatIllegalArgumentException().isThrownBy(() -> defaults.silenceLimit(Duration.ofHours(25)));
    }

    @Test
    void replyTimeoutMustExceedTheLockTimeout() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> defaults.replyTimeout(defaults.lockTimeout()))
                .withMessage("reply timeout must be longer than the lock timeout (5s), but was 5s");
    }

    @Test
    void isObservedOnlyIfTheUserSetsAnObserver() {
        FencingGuardOptions observed = defaults.observer(new FencingGuardObserver() {});

        assertThat(GuardObservation.of(defaults).isObserved()).isFalse();
        assertThat(GuardObservation.of(observed).isObserved()).isTrue();
    }
}
