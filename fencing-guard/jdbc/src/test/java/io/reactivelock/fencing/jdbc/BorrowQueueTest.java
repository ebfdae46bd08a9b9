package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.sql.internal.Withdrawal;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

class BorrowQueueTest {
    private final BorrowQueue queue = new BorrowQueue();
    private final Semaphore connections = new Semaphore(0);
    private final List<String> served = new CopyOnWriteArrayList<>();

    @Test
    @DisplayName("G7: a call that ends while all threads wait for the pool leaves the queue")
    void dropsTheRequestsOfEndedCalls() {
        for (int i = 0; i < BorrowQueue.THREADS; i++) {
            queue.borrow(this::waitForConnection).subscribe();
        }
        waitUntil(() -> connections.getQueueLength() == BorrowQueue.THREADS);
        Withdrawal withdrawal = new Withdrawal();
        queue.borrow(() -> served.add("withdrawn"))
                .contextWrite(withdrawal::putInto)
                .subscribe();
        queue.run(() -> served.add("cancelled")).subscribe().dispose();
        Mono<Boolean> last = queue.borrow(() -> served.add("waiting")).cache();
        last.subscribe();

        withdrawal.send();
        connections.release(); // one thread serves the queue, in its order

        last.block(PATIENCE);
        connections.release(BorrowQueue.THREADS);
        assertThat(served).containsExactly("waiting");
    }

    private boolean waitForConnection() {
        connections.acquireUninterruptibly();
        return true;
    }
}
