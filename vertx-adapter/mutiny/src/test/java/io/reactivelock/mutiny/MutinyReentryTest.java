package io.reactivelock.mutiny;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.smallrye.mutiny.Uni;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Re-entry in Mutiny, whose context carries the lease. (A15, A16) */
class MutinyReentryTest {
    private final MutinyLockClient locks = MutinyLockClient.create(InMemoryLockBackend.create());

    @AfterEach
    void close() {
        locks.close().await().atMost(PATIENCE);
    }

    @Test
    void parallelBranchesStoreEachSale() {
        LockRequest item =
                LockRequest.of("item").waitTime(Duration.ofMinutes(2)).reentrant();
        AtomicInteger sold = new AtomicInteger();
        Uni<Integer> sale = locks.withLock(
                item,
                inner -> Uni.createFrom()
                        .item(sold::get)
                        .onItem()
                        .delayIt()
                        .by(Duration.ofMillis(1))
                        .invoke(read -> sold.set(read + 1)));

        locks.withLock(
                        item,
                        outer -> Uni.join().all(Collections.nCopies(100, sale)).andFailFast())
                .await()
                .atMost(PATIENCE);

        assertThat(sold).hasValue(100);
    }
}
