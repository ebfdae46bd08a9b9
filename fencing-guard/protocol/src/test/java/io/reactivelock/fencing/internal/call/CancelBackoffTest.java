package io.reactivelock.fencing.internal.call;

import static io.reactivelock.Waiting.PATIENCE;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

class CancelBackoffTest {
    @Test
    void repeatsQuicklyAtFirstAndRarelyLater() { // T4, G13
        StepVerifier.withVirtualTime(
                        () -> CancelBackoff.after(Duration.ofMillis(50)).take(Duration.ofSeconds(30)))
                .thenAwait(Duration.ofMillis(150))
                .expectNextCount(3)
                .thenAwait(Duration.ofSeconds(30))
                .expectNextCount(21)
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void waitsForARequestThatTakesLongerThanItsPause() { // T4
        StepVerifier.withVirtualTime(() -> CancelBackoff.after(Duration.ofMillis(50))
                        .concatMap(due -> Mono.delay(Duration.ofSeconds(1)), 0)
                        .take(5))
                .thenAwait(Duration.ofSeconds(6))
                .expectNextCount(5)
                .expectComplete()
                .verify(PATIENCE);
    }
}
