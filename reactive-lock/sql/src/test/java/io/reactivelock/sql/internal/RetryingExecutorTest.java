package io.reactivelock.sql.internal;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RetryingExecutorTest {
    @Test
    void runsATaskWhenTheProcessHasThreadsAgain() throws Exception {
        AtomicInteger offers = new AtomicInteger();
        CompletableFuture<Integer> acceptedOffer = new CompletableFuture<>();
        RetryingExecutor threads = new RetryingExecutor(task -> {
            if (offers.incrementAndGet() < 3) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            task.run();
        });

        threads.execute(() -> acceptedOffer.complete(offers.get()));

        assertThat(acceptedOffer.get(2, MINUTES)).isEqualTo(3);
    }
}
