package io.reactivelock.testkit;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@DisplayName("G17: nested locks that are granted and released at once do not overflow the stack")
class DeepNestingTest {
    private static final int LEVELS = 250;

    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
    }

    private static LockRequest named(int level) {
        return LockRequest.of("level:" + level).leaseTime(Duration.ofHours(1)).waitTime(PATIENCE);
    }

    private Mono<Integer> one(int level, IntFunction<LockRequest> requests) {
        return level == LEVELS
                ? Mono.just(level)
                : locks.withLock(requests.apply(level), lease -> one(level + 1, requests));
    }

    private Flux<Integer> many(int level) {
        return level == LEVELS ? Flux.just(1, 2) : locks.withLockMany(named(level), lease -> many(level + 1));
    }

    /** A future starts a new subscription, so no call finds the outer lease in its Context. */
    private CompletableFuture<Integer> throughFutures(int level) {
        return level == 4 * LEVELS
                ? CompletableFuture.completedFuture(level)
                : locks.withLock(named(level), lease -> Mono.fromFuture(throughFutures(level + 1)))
                        .toFuture();
    }

    @Test
    void withDifferentNames() {
        assertThat(one(0, DeepNestingTest::named).block(PATIENCE)).isEqualTo(LEVELS);
    }

    @Test
    void withReentries() {
        assertThat(one(0, level -> named(0).reentrant()).block(PATIENCE)).isEqualTo(LEVELS);
    }

    @Test
    void withoutAContext() {
        assertThat(throughFutures(0)).succeedsWithin(PATIENCE).isEqualTo(4 * LEVELS);
    }

    @Test
    void withStreams() {
        assertThat(many(0).collectList().block(PATIENCE)).containsExactly(1, 2);
    }
}
