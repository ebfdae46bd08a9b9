package io.reactivelock.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("G9: signals of a backend")
class SignalStreamTest {
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    /** The result of each subscription in turn. Later subscriptions never end. */
    private final List<Flux<WaitSignal>> ends = new ArrayList<>();

    private int subscriptions;

    private final ScriptedBackend backend = new ScriptedBackend.Queue() {
        @Override
        public Flux<WaitSignal> signals() {
            subscriptions++;
            return subscriptions <= ends.size() ? ends.get(subscriptions - 1) : super.signals();
        }
    };

    private void waitForAnHour() {
        LockClient client =
                LockClient.create(backend, LockClientOptions.defaults().scheduler(time));
        client.acquire(LockRequest.of("a").waitTime(Duration.ofHours(2)))
                .onErrorResume(e -> Mono.empty())
                .subscribe();
        backend.queued(0, Duration.ofSeconds(1));
        time.advanceTimeBy(Duration.ofHours(1));
    }

    @Test
    @DisplayName("are resubscribed after each failure, even a permanent one, and after a completion")
    void areResubscribedAfterAnyEnd() {
        for (Kind kind : Kind.values()) {
            ends.add(Flux.error(new LockBackendException("a", kind, "the role may not log in", null)));
        }
        ends.add(Flux.empty());
        ends.add(Flux.error(new IllegalStateException("no error of a backend")));
        waitForAnHour();
        assertThat(subscriptions).isEqualTo(ends.size() + 1);
    }

    @Test
    @DisplayName("are resubscribed with back-off while the backend refuses them")
    @Tag("long")
    void areResubscribedWithBackOff() {
        for (int i = 0; i < 100_000; i++) {
            ends.add(Flux.error(new LockBackendException("a", Kind.PERMANENT, "the role may not log in", null)));
        }
        waitForAnHour();
        // the average delay is half of the maximum back-off of one second
        assertThat(subscriptions).isBetween(3_600, 4 * 3_600);
    }
}
