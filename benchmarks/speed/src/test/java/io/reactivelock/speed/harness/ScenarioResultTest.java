package io.reactivelock.speed.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Set;
import org.junit.jupiter.api.Test;

class ScenarioResultTest {
    private static final Scenario SCENARIO = new Scenario() {
        @Override
        public String name() {
            return "cancel";
        }

        @Override
        public String title() {
            return "Cancel";
        }

        @Override
        public Set<Metric> metrics() {
            return Set.of(Metric.CANCEL_LEAKS, Metric.RENEW_LATE);
        }

        @Override
        public ScenarioResult run(Bench bench) {
            throw new UnsupportedOperationException();
        }
    };

    @Test
    void rejectsAResultWithAMissingKey() {
        assertThatThrownBy(() -> new ScenarioResult.Builder(SCENARIO)
                        .value(Metric.RENEW_LATE, 0)
                        .build())
                .isInstanceOf(BenchmarkException.class)
                .hasMessage("The benchmark 'cancel' must measure renew_late, cancel_leaks, but measured renew_late.");
    }

    @Test
    void rejectsAValueThatIsNotFinite() {
        assertThatThrownBy(() -> new ScenarioResult.Builder(SCENARIO).value(Metric.RENEW_LATE, Double.NaN))
                .isInstanceOf(BenchmarkException.class)
                .hasMessageContaining("renew_late");
    }

    @Test
    void treatsGoalsAsInclusiveBounds() {
        assertThat(Metric.FREE1_VS_BARE.isReached(0.9)).isTrue();
        assertThat(Metric.FREE1_VS_BARE.isReached(0.89)).isFalse();
        assertThat(Metric.CANCEL_LEAKS.isReached(0)).isTrue();
        assertThat(Metric.CANCEL_LEAKS.isReached(1)).isFalse();
        assertThat(Metric.BYTES_PER_CYCLE_REDISSON.isReached(1)).isTrue();
    }
}
