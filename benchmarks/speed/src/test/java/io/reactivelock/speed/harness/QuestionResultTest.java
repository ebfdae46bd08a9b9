package io.reactivelock.speed.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Set;
import org.junit.jupiter.api.Test;

class QuestionResultTest {
    private static final Question QUESTION = new Question() {
        @Override
        public String name() {
            return "cancel";
        }

        @Override
        public String title() {
            return "Cancel";
        }

        @Override
        public Set<Key> keys() {
            return Set.of(Key.CANCEL_LEAKS, Key.RENEW_LATE);
        }

        @Override
        public QuestionResult answer(Bench bench) {
            throw new UnsupportedOperationException();
        }
    };

    @Test
    void rejectsAResultWithAMissingKey() {
        assertThatThrownBy(() -> new QuestionResult.Builder(QUESTION)
                        .value(Key.RENEW_LATE, 0)
                        .build())
                .isInstanceOf(BenchmarkException.class)
                .hasMessage("The benchmark 'cancel' must measure renew_late, cancel_leaks, but measured renew_late.");
    }

    @Test
    void rejectsAValueThatIsNotFinite() {
        assertThatThrownBy(() -> new QuestionResult.Builder(QUESTION).value(Key.RENEW_LATE, Double.NaN))
                .isInstanceOf(BenchmarkException.class)
                .hasMessageContaining("renew_late");
    }

    @Test
    void treatsGoalsAsInclusiveBounds() {
        assertThat(Key.FREE1_VS_BARE.isReached(0.9)).isTrue();
        assertThat(Key.FREE1_VS_BARE.isReached(0.89)).isFalse();
        assertThat(Key.CANCEL_LEAKS.isReached(0)).isTrue();
        assertThat(Key.CANCEL_LEAKS.isReached(1)).isFalse();
        assertThat(Key.BYTES_PER_CYCLE_REDISSON.isReached(1)).isTrue();
    }
}
