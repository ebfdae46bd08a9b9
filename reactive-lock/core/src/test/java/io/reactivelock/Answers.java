package io.reactivelock;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** Helps backend tests to retry and check calls that fail. */
public final class Answers {
    private Answers() {}

    /** Repeats the call with the same holder after a transient failure, as the client does. */
    public static <T> Mono<T> untilAnswered(Mono<T> call) {
        return call.retryWhen(Retry.fixedDelay(Long.MAX_VALUE, Duration.ofMillis(1))
                .filter(e -> e instanceof LockBackendException failure && failure.isTransient()));
    }

    /** Asserts that the call fails with a backend error of this kind, whose message contains all fragments. */
    public static void assertFails(Publisher<?> call, LockBackendException.Kind kind, String... fragments) {
        assertThatThrownBy(() -> Flux.from(call).blockLast(PATIENCE))
                .isInstanceOfSatisfying(LockBackendException.class, e -> {
                    assertThat(e.kind()).as(e.toString()).isEqualTo(kind);
                    List.of(fragments).forEach(assertThat(e)::hasMessageContaining);
                });
    }
}
