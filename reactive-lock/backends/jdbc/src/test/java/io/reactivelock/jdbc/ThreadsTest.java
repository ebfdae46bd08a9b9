package io.reactivelock.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class ThreadsTest {
    @Test
    void signalsTheFailureOfALoginThatGetsNoThread() {
        Executor atLimit = work -> {
            throw new OutOfMemoryError("unable to create native thread");
        };

        assertThat(Threads.runAlone(atLimit, () -> true).toFuture())
                .failsWithin(PATIENCE)
                .withThrowableThat()
                .withCauseInstanceOf(JdbcFailure.class)
                .withMessageContaining("unable to create native thread");
    }
}
