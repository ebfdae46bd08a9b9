package io.reactivelock.jdbc;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.scheduler.NonBlocking;

class CallQueueTest {
    private final CallQueue calls = new CallQueue();

    @Test
    void runsOneCallAtATimeInOrder() throws Exception {
        List<Integer> order = new ArrayList<>();
        AtomicInteger running = new AtomicInteger();
        CompletableFuture<List<Integer>> all = new CompletableFuture<>();

        IntStream.range(0, 200)
                .forEach(number -> calls.add(() -> {
                    order.add(running.incrementAndGet() == 1 ? number : -1);

                    running.decrementAndGet();
                    return null;
                }));
        calls.add(() -> () -> all.complete(order));

        assertThat(all.get(2, MINUTES))
                .isEqualTo(IntStream.range(0, 200).boxed().toList());
    }

    @Test
    @DisplayName("B8: subscribers that block delay no later call, and occupy a limited number of threads")
    void servesCallsBehindBlockedSubscribers() throws Exception {
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        int blocked = 0;
        try {
            while (blocked <= CallQueue.MOST_SIGNALS && blocksInPlace(end)) {
                blocked++;
            }
        } finally {
            end.complete(true);
        }

        assertThat(blocked).isBetween(1, CallQueue.MOST_SIGNALS);
    }

    /** Adds a call whose subscriber blocks until the end, unless its signal has moved to the parallel scheduler. */
    private boolean blocksInPlace(CompletableFuture<Boolean> end) throws Exception {
        CompletableFuture<Boolean> isInPlace = new CompletableFuture<>();
        calls.add(() -> () -> {
            boolean mayBlock = !(Thread.currentThread() instanceof NonBlocking);
            isInPlace.complete(mayBlock);
            if (mayBlock) {
                end.join();
            }
        });
        return isInPlace.get(2, MINUTES);
    }
}
