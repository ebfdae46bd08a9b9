package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.ChangesJvm;
import io.reactivelock.testservers.PostgresExtension;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

@Tag("full")
@ChangesJvm("the schedulers")
class VersionedWriteTest extends VersionedWriteContract {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    VersionedWriteTest() {
        super(PostgresToolDatabase.on(POSTGRES.server()));
    }

    @Test
    void theDelayIsRandomUpToABoundThatDoubles() { // T8
        FullJitter jitter = new FullJitter(6, Duration.ofMillis(100), Duration.ofMillis(400));
        AtomicInteger attempts = new AtomicInteger();
        Mono<Void> conflict = Mono.<Void>error(() -> {
                    attempts.incrementAndGet();
                    return new VersionConflictException(1, 2L);
                })
                .retryWhen(jitter.retry());

        // The five delays are at most 100 + 200 + 400 + 400 + 400 ms.
        StepVerifier.withVirtualTime(() -> conflict)
                .thenAwait(Duration.ofMillis(1_500))
                .expectError(VersionConflictException.class)
                .verify(PATIENCE);
        assertThat(attempts).hasValue(6);
        for (int retries = 0; retries < 200; retries++) {
            assertThat(jitter.delay(retries)).isBetween(Duration.ZERO, Duration.ofMillis(retries == 0 ? 100 : 400));
        }
    }

    @Test
    void rejectsBadRetrySettingsAtCallTime() {
        assertThatThrownBy(() -> writes.attempts(0, Duration.ofMillis(1), Duration.ofMillis(1)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> writes.attempts(1, Duration.ofMillis(2), Duration.ofMillis(1)))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
