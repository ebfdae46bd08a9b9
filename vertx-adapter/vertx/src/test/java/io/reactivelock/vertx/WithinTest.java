package io.reactivelock.vertx;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Re-entry in Vert.x, where the caller passes its lease. (A15, A16) */
class WithinTest {
    private static final LockRequest ITEM = LockRequest.of("item").waitTime(Duration.ofMinutes(2));

    private final Vertx vertx = Vertx.vertx();
    private final VertxLockClient locks = VertxLockClient.create(vertx, InMemoryLockBackend.create());

    @AfterEach
    void close() throws TimeoutException {
        await(vertx.close());
    }

    private static <T> T await(Future<T> result) throws TimeoutException {
        return result.await(2, TimeUnit.MINUTES);
    }

    @Test
    void parallelBranchesStoreEachSale() throws TimeoutException {
        AtomicInteger sold = new AtomicInteger();
        Function<VertxLease, Future<Void>> sale = inner -> {
            int read = sold.get();
            return vertx.timer(1).andThen(later -> sold.set(read + 1));
        };

        await(locks.withLock(
                ITEM,
                outer -> Future.all(Stream.generate(() -> locks.within(outer).withLock(ITEM, sale))
                        .limit(100)
                        .toList())));

        assertThat(sold).hasValue(100);
    }

    @Test
    void onlyAViewOfTheLeaseEnters() throws TimeoutException {
        VertxLease outer = await(locks.acquire(ITEM));
        VertxLockClient within = locks.within(outer);

        assertThat(await(locks.tryAcquire(ITEM.reentrant()))).isEmpty();
        VertxLease inner = await(within.acquire(ITEM));
        assertThat(await(within.tryAcquire(ITEM))).as("a second branch").isEmpty();
        assertThat(await(within.within(inner).tryAcquire(ITEM)).map(VertxLease::token))
                .contains(outer.token());
        assertThat(await(within.acquire(ITEM.name("other"))).name()).isEqualTo("other");
    }
}
