package io.reactivelock.recipes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Several locks re-enter on request, and a job never does. (A15) */
class RecipeReentryTest {
    private static final LockRequest AGAIN =
            LockRequest.of("a").waitTime(PATIENCE).reentrant();

    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
    }

    @Test
    void parallelBranchesOfSeveralLocksStoreEachSale() {
        AtomicInteger sold = new AtomicInteger();
        MultiLock both = MultiLock.of("a", "b").terms(AGAIN);
        Mono<Integer> sale = both.withLocks(
                locks,
                held -> Mono.fromSupplier(sold::get)
                        .delayElement(Duration.ofMillis(1))
                        .doOnNext(read -> sold.set(read + 1)));

        // The outer work holds both locks, because a lock that is not re-entered would order the branches by itself.
        both.withLocks(locks, outer -> Flux.range(0, 100).flatMap(each -> sale).then())
                .block(PATIENCE);

        assertThat(sold).hasValue(100);
    }

    @Test
    void aJobNeedsAGrantOfItsOwn() {
        LockedJob job = LockedJob.create(locks, AGAIN, "pod");

        assertThatIllegalStateException()
                .isThrownBy(() -> locks.withLock(AGAIN, outer -> job.skipIfHeld(lease -> Mono.empty()))
                        .block(PATIENCE))
                .withMessageContaining("would wait for itself");
    }
}
