package io.reactivelock.fencing;

import static io.reactivelock.fencing.RecordGuardContract.PATIENCE;
import static io.reactivelock.fencing.RecordGuardContract.newResource;
import static io.reactivelock.fencing.RecordGuardContract.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** Tests of a record guard after a restart of the server has ended its connections. */
public interface RecordGuardRestartContract {
    RecordFencingGuard guard();

    /** Returns a guard of the same records that shares no connection with {@link #guard()}. */
    RecordFencingGuard direct();

    /** Adds one to the record through {@link #guard()}. A guard without such a write stores the number 1. */
    Mono<Void> increment(String resource, FencingToken token);

    /** Reads the record's number on the connections of {@link #direct()}. */
    Mono<Long> count(String resource);

    /** Stops the server, and starts it at the same address. The contract waits until it is back. */
    void restartServer();

    @Test
    @DisplayName("A13: once a restarted server is back, advances succeed")
    default void advancesAfterARestart() {
        FencingToken token = token(7);
        List<String> resources = restartUnderWarmConnections(token(6));

        forEach(resources, resource -> guard().advance(resource, token));

        assertThat(forEach(resources, direct()::highestToken)).hasSize(10).containsOnly(token);
    }

    @Test
    @DisplayName("A13: once a restarted server is back, writes succeed, each with one effect")
    default void writesAfterARestart() {
        FencingToken token = token(7);
        List<String> resources = restartUnderWarmConnections(token);

        forEach(resources, resource -> increment(resource, token));

        assertThat(forEach(resources, this::count)).hasSize(10).containsOnly(1L);
    }

    /** Returns ten records with this fence. The fences are stored again, because a restart may lose data. */
    private List<String> restartUnderWarmConnections(FencingToken token) {
        List<String> resources =
                Flux.range(0, 10).map(i -> newResource()).toStream().toList();
        forEach(resources, resource -> untilSuccessful(guard().advance(resource, token)));
        restartServer();
        forEach(resources, resource -> untilSuccessful(direct().advance(resource, token)));
        return resources;
    }

    /** Calls concurrently, so that a pool opens several connections, and later lends all of them. */
    private static <T> List<T> forEach(List<String> resources, Function<String, Mono<T>> call) {
        return Flux.fromIterable(resources)
                .flatMap(call)
                .collectList()
                .blockOptional(PATIENCE)
                .orElseThrow();
    }

    private static Mono<Void> untilSuccessful(Mono<Void> call) {
        return call.retryWhen(Retry.fixedDelay(1_000, Duration.ofMillis(100)));
    }
}
