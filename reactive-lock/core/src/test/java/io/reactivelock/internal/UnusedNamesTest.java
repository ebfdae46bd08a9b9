package io.reactivelock.internal;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("D11: a client lets its backend forget unused names")
class UnusedNamesTest {
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final List<String> steps = new ArrayList<>();
    private final Queue<Mono<Boolean>> replies = new ArrayDeque<>();
    private final ScriptedBackend backend = new ScriptedBackend() {
        @Override
        public Mono<Boolean> forgetUnused(String prefix, Duration unused) {
            steps.add(prefix + " " + unused);
            return Objects.requireNonNullElse(replies.poll(), Mono.just(false));
        }
    };
    private final LockClient client =
            LockClient.create(backend, LockClientOptions.defaults().scheduler(time));

    private void attempt() {
        client.tryAcquire(LockRequest.of("a")).subscribe();
        backend.busy(backend.attempts.size() - 1, ofMinutes(1));
    }

    @Test
    void sweepsEveryTenMinutesWhileActive() {
        attempt();
        time.advanceTimeBy(ofHours(5));
        assertThat(steps).isEmpty();

        replies.add(Mono.just(true));
        attempt();
        time.advanceTimeBy(ofMinutes(9));
        attempt();
        assertThat(steps).containsExactly(" PT1H", " PT1H");
    }

    @Test
    void sweepsAgainAfterAFailure() {
        replies.add(Mono.error(new IllegalStateException("no permission")));
        for (int sweep = 0; sweep < 2; sweep++) {
            time.advanceTimeBy(ofMinutes(10));
            attempt();
        }
        assertThat(steps).hasSize(2);
    }

    @Test
    void sweepsOnRequestUntilNoNameIsLeft() {
        replies.addAll(List.of(Mono.just(true), Mono.just(true)));
        assertThat(client.forgetUnused("order:", ZERO).toFuture()).isCompleted();
        assertThat(steps).hasSize(3).containsOnly("order: PT0S");

        replies.add(Mono.empty());
        assertThat(client.forgetUnused("order:", ZERO).toFuture())
                .failsWithin(ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(LockBackendException.class);
        assertThatIllegalArgumentException().isThrownBy(() -> client.forgetUnused("", ZERO));
        assertThatIllegalArgumentException().isThrownBy(() -> client.forgetUnused("order:", ofMinutes(-1)));
    }
}
