package io.reactivelock.testservers;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.ContractTime;
import io.reactivelock.testkit.LockBackendContract;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/**
 * A contract test for a backend whose connections died with a restart of the server. Implement this interface in a test
 * class with a server of its own. The class inherits the test.
 */
public interface RestartContract {
    /** Returns a new backend that shares no connection with another one. The contract closes it. */
    LockBackend newBackend();

    /** Stops the server, and starts it at the same address. The contract waits until it is back. */
    void restartServer();

    @Test
    @DisplayName("A13: once a restarted server is back, single tries on free locks succeed")
    default void triesAfterARestart() {
        LockClient client = LockClient.create(newBackend());
        try {
            await(untilSuccessful(tenTries(client)));

            restartServer();
            awaitServer();

            assertThat(await(tenTries(client))).hasSize(10).containsOnly(true);
        } finally {
            await(client.close().thenReturn(true));
        }
    }

    private void awaitServer() {
        await(untilSuccessful(Mono.usingWhen(
                Mono.fromSupplier(() -> LockClient.create(newBackend())),
                RestartContract::tryOnce,
                LockClient::close)));
    }

    /** Tries concurrently, so that a pool opens several connections, and later lends all of them. */
    private static Mono<List<Boolean>> tenTries(LockClient client) {
        return Flux.range(0, 10).flatMap(i -> tryOnce(client)).collectList();
    }

    private static Mono<Boolean> tryOnce(LockClient client) {
        return client.tryAcquire(LockRequest.of(LockBackendContract.newName()).waitTime(Duration.ofMinutes(1)))
                .flatMap(Lease::release)
                .defaultIfEmpty(false);
    }

    private static <T> Mono<T> untilSuccessful(Mono<T> call) {
        return call.retryWhen(Retry.fixedDelay(Integer.MAX_VALUE, Duration.ofMillis(100)));
    }

    private static <T> T await(Mono<T> value) {
        return ContractTime.real().await(value);
    }
}
