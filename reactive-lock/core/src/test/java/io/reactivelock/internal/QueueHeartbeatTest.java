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
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** F1: many waiters wait for locks that other clients hold and renew. */
class QueueHeartbeatTest {
    private static final Duration INTERVAL = ofMillis(500);

    @AutoClose("dispose")
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private final Server server = new Server();
    private final LockClient client =
            LockClient.create(server, LockClientOptions.defaults().scheduler(time));

    /** Answers each attempt at once: the lock is held for another 20 to 30 seconds. */
    private final class Server extends ScriptedBackend.Queue {
        /** The number of attempts at each moment. */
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

        void resetCounts() {
            attemptsAt.clear();
            heartbeats = 0;
        }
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
        server.resetCounts();

        time.advanceTimeBy(ofSeconds(60));

        // of the attempts at one moment, two are sent alone and the others in batches of a hundred
        int calls = server.attemptsAt.values().stream()
                .mapToInt(attempts -> 2 + (attempts + 97) / 100)
                .sum();
        assertThat(server.heartbeats).isEqualTo(120);
        assertThat(server.attempts()).isBetween(20_000, 30_000);
        assertThat((calls + server.heartbeats) / 60).isLessThanOrEqualTo(20);
    }

    @Test
    void aMissedHeartbeatMakesEveryWaiterRetryWithinASecond() {
        wait(10);
        time.advanceTimeBy(INTERVAL.multipliedBy(3));
        server.resetCounts();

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
    void aFailedHeartbeatCountsAsMissed() {
        wait(10);
        server.isHeard = false;
        server.answer = Mono.error(new IllegalStateException("no right to do so"));
        server.resetCounts();

        time.advanceTimeBy(INTERVAL.multipliedBy(4));

        assertThat(server.attempts()).isEqualTo(30);
    }

    @Test
    void waitersDoNotRetryWhileAHeartbeatAwaitsItsReply() {
        wait(10);
        server.resetCounts();
        server.isHeard = false;
        server.answer = Mono.never();

        time.advanceTimeBy(ofSeconds(10));
        assertThat(server.heartbeats).isEqualTo(1);
        assertThat(server.attempts()).isZero();

        time.advanceTimeBy(ofSeconds(1)); // the client gives up on the heartbeat, because its reply may be lost
        assertThat(server.heartbeats).isEqualTo(2);
        assertThat(server.attempts()).isEqualTo(10);
    }

    @Test
    void sendsHeartbeatsOnlyWhileThereAreWaiters() {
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
