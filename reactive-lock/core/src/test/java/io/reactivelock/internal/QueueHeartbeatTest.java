package io.reactivelock.internal;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Many who wait for locks that others hold and renew, while nothing happens. F1 */
class QueueHeartbeatTest {
    private static final Duration INTERVAL = ofMillis(500);

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final Server server = new Server();
    private final LockClient client =
            LockClient.create(server, LockClientOptions.defaults().scheduler(time));

    /** Answers each attempt at once: held, for 20 to 30 seconds more. */
    private final class Server extends ScriptedBackend.Queue {
        /** How many attempts came at each moment. */
        final SortedMap<Long, Integer> attemptsAt = new TreeMap<>();

        int heartbeats;
        Mono<Void> answer = Mono.empty();
        boolean isHeard = true;

        @Override
        public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
            return Mono.fromSupplier(() -> {
                int attempt = attemptsAt.merge(time.now(TimeUnit.MILLISECONDS), 1, Integer::sum);
                Duration remaining = ofSeconds(20)
                        .plusMillis((attempt * 7_919L + command.name().hashCode()) % 5_000 + 5_000);
                return new AttemptResult.Queued(remaining, checkInterval, ofSeconds(1));
            });
        }

        @Override
        public Optional<Mono<Void>> heartbeat() {
            return Optional.of(Mono.defer(() -> {
                heartbeats++;
                if (isHeard) {
                    signals.tryEmitNext(new WaitSignal.Heartbeat());
                }
                return answer;
            }));
        }

        int attempts() {
            return attemptsAt.values().stream().mapToInt(count -> count).sum();
        }

        void forget() {
            attemptsAt.clear();
            heartbeats = 0;
        }
    }

    @AfterEach
    void dispose() {
        time.dispose();
    }

    private Disposable wait(int names) {
        Disposable.Composite all = Disposables.composite();
        Flux.range(0, names)
                .map(i -> client.acquire(LockRequest.of("n" + i).waitTime(Duration.ofHours(1))))
                .subscribe(acquire -> all.add(acquire.subscribe()));
        return all;
    }

    @Test
    @Tag("long")
    void tenThousandWaitersCostAtMostTwentyCallsASecond() {
        wait(10_000);
        time.advanceTimeBy(ofSeconds(60));
        server.forget();

        time.advanceTimeBy(ofSeconds(60));

        // of those that ask at one moment two leave alone, and the others by the hundred
        int calls = server.attemptsAt.values().stream()
                .mapToInt(attempts -> 2 + (attempts + 97) / 100)
                .sum();
        assertThat(server.heartbeats).isEqualTo(120);
        assertThat(server.attempts()).isBetween(20_000, 30_000);
        assertThat((calls + server.heartbeats) / 60).isLessThanOrEqualTo(20);
    }

    @Test
    void aHeartbeatThatIsNotHeardMakesEveryWaiterAskAgainWithinASecond() {
        wait(10);
        time.advanceTimeBy(INTERVAL.multipliedBy(3));
        server.forget();

        server.isHeard = false; // from here on, signals are lost
        time.advanceTimeBy(INTERVAL);
        assertThat(server.attempts()).isZero();
        time.advanceTimeBy(INTERVAL);

        assertThat(server.attempts()).isEqualTo(10);
        server.isHeard = true;
        time.advanceTimeBy(INTERVAL.multipliedBy(10));
        assertThat(server.attempts()).isEqualTo(20);
    }

    @Test
    void aHeartbeatThatFailsIsNotHeardEither() {
        wait(10);
        server.isHeard = false;
        server.answer = Mono.error(new IllegalStateException("no right to do so"));
        server.forget();

        time.advanceTimeBy(INTERVAL.multipliedBy(4));

        assertThat(server.attempts()).isEqualTo(30);
    }

    @Test
    void aServerThatIsSlowToAnswerIsNotAskedByEveryWaiterAsWell() {
        wait(10);
        server.forget();
        server.isHeard = false;
        server.answer = Mono.never();

        time.advanceTimeBy(ofSeconds(10));
        assertThat(server.heartbeats).isEqualTo(1);
        assertThat(server.attempts()).isZero();

        time.advanceTimeBy(ofSeconds(1)); // and given up, for its answer may be lost
        assertThat(server.heartbeats).isEqualTo(2);
        assertThat(server.attempts()).isEqualTo(10);
    }

    @Test
    void nobodyWaitsWithoutAHeartbeatAndNoneIsSentForNobody() {
        assertThat(server.heartbeats).isZero();
        Disposable waiters = wait(1);
        time.advanceTimeBy(INTERVAL);
        assertThat(server.heartbeats).isEqualTo(1);

        waiters.dispose();
        time.advanceTimeBy(ofSeconds(60));
        assertThat(server.heartbeats).isEqualTo(1);

        wait(1);
        time.advanceTimeBy(INTERVAL);
        assertThat(server.heartbeats).isEqualTo(2);
    }
}
