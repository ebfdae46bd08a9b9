package io.reactivelock.spring.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class StartUpTest {
    @Test
    void stopsWaitingForADataSourceThatNeverReturns() {
        CompletableFuture<String> connection = new CompletableFuture<>();
        try {
            assertThat(StartUp.withoutThreadLocals(Duration.ofMillis(1), connection::join))
                    .isEmpty();
        } finally {
            connection.complete("late");
        }
    }
}
