package io.reactivelock.redis;

import static io.reactivelock.redis.RedisFixture.PATIENCE;
import static io.reactivelock.redis.RedisFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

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

            await("the thread has ended", () -> !thread.join().isAlive());
            new Alarm(connections.timer, () -> {}).set(Duration.ZERO);
        }
    }
}
