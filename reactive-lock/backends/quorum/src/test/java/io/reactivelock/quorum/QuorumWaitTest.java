package io.reactivelock.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs one history per seed. {@code -Dreactivelock.seeds=100000} runs more of them. */
@Tag("nightly")
class QuorumWaitTest {
    private static final long SEEDS = Long.getLong("reactivelock.seeds", 100);

    /** Ten reply timeouts, and a twenty-fourth of the lease time. */
    private static final Duration BOUND = SimulatedServers.REPLY_TIMEOUT.multipliedBy(10);

    @Test
    @DisplayName("A1, H13, H14: a waiting client gets a free lock soon, despite faults in its rivals' networks")
    void takesAFreeLockSoon() {
        List<String> late = LongStream.range(0, SEEDS)
                .parallel()
                .mapToObj(seed -> {
                    QuorumRivals history = new QuorumRivals(seed).run();
                    return history.longestWait.compareTo(BOUND) < 0 && history.violations.isEmpty()
                            ? ""
                            : "seed " + seed + ": free for " + history.longestWait + " " + history.violations;
                })
                .filter(text -> !text.isEmpty())
                .toList();
        assertThat(late).isEmpty();
    }
}
