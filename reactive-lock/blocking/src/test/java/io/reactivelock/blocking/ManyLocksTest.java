package io.reactivelock.blocking;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Counts allocated bytes, which do not depend on the speed of the machine. */
class ManyLocksTest {
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final BlockingLockClient blocking = BlockingLockClient.create(locks);
    private final List<HeldLock> held = new ArrayList<>();

    @AfterEach
    void close() {
        held.forEach(HeldLock::close);
        locks.close().block(PATIENCE);
    }

    private HeldLock acquire(String name) {
        return blocking.acquire(
                LockRequest.of(name).leaseTime(Duration.ofHours(1)).waitTime(PATIENCE));
    }

    private void holdUpTo(int count) {
        while (held.size() < count) {
            held.add(acquire("item:" + held.size()));
        }
    }

    /** Takes the least of several runs, because the first ones also load classes. */
    private static long bytesOf(Runnable step) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long least = Long.MAX_VALUE;
        for (int run = 0; run < 5; run++) {
            long before = threads.getCurrentThreadAllocatedBytes();
            step.run();
            least = Math.min(least, threads.getCurrentThreadAllocatedBytes() - before);
        }
        return least;
    }

    @Test
    @DisplayName("G16: one more lock costs a thread the same, however many it holds")
    void costsTheSameForEachLock() {
        Runnable oneMore = () -> {
            try (HeldLock last = acquire("last")) {
                assertThat(HeldLock.current()).contains(last.lease());
                assertThat(HeldLock.current("item:0")).contains(held.get(0).lease());
            }
        };
        holdUpTo(10);
        long withFew = bytesOf(oneMore);

        holdUpTo(400);

        assertThat(bytesOf(oneMore)).isLessThan(2 * withFew);
    }

    @Test
    @DisplayName("G16: a fenced statement collects the thread's leases at a linear cost")
    void collectsItsLeasesAtALinearCost() {
        Runnable collect = () ->
                assertThat(ThreadLeases.context(ThreadLeases.all()).size()).isGreaterThan(held.size());
        holdUpTo(20);
        long withFew = bytesOf(collect);

        holdUpTo(400);

        assertThat(bytesOf(collect)).isLessThan(2 * 20 * withFew);
    }

    @Test
    @DisplayName("W1: a thread keeps the order of its leases, whichever it releases first")
    void keepsTheOrderOfItsLeases() {
        holdUpTo(4);

        held.get(1).close();
        held.get(3).close();
        held.get(0).close();
        holdUpTo(5);

        assertThat(ThreadLeases.all()).extracting(bound -> bound.lease().name()).containsExactly("item:2", "item:4");
        assertThat(HeldLock.current("item:1")).isEmpty();
        held.get(4).close();
        assertThat(HeldLock.current()).contains(held.get(2).lease());
    }
}
