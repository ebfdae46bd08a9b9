package io.reactivelock.redis;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

class AlarmTest {
    @Test
    @DisplayName("C7: closing ends the timer's thread despite a pending alarm, and a later alarm does not throw")
    void endsWithTheConnections() {
        try (RedisClient client = RedisClient.create()) {
            RedisConnections connections = RedisConnections.of(client);
            CompletableFuture<Thread> thread = new CompletableFuture<>();
            Alarm alarm = new Alarm(connections.timer, () -> thread.complete(Thread.currentThread()));
            alarm.set(Duration.ZERO);
            assertThat(thread).succeedsWithin(PATIENCE);
            alarm.set(Duration.ofHours(1));

            connections.close().block(PATIENCE);

            waitUntil("the thread has ended", () -> !thread.join().isAlive());
            new Alarm(connections.timer, () -> {}).set(Duration.ZERO);
        }
    }

    @Test
    void ringsWhenTheProcessHasThreadsAgain() {
        AtomicBoolean isAtLimit = new AtomicBoolean(true);
        Scheduler timer = Schedulers.fromExecutorService(new ScheduledThreadPoolExecutor(1, task -> {
            if (isAtLimit.get()) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            return new Thread(task);
        }));
        CompletableFuture<Boolean> rung = new CompletableFuture<>();
        Alarm alarm = new Alarm(timer, () -> rung.complete(true));
        try {
            alarm.set(Duration.ZERO);
            isAtLimit.set(false);
            alarm.set(Duration.ZERO);

            assertThat(rung).succeedsWithin(PATIENCE);
        } finally {
            timer.dispose();
        }
    }
}
