package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.recipes.internal.DatabaseWait;
import io.reactivelock.recipes.internal.FixedPeriods;
import io.reactivelock.recipes.internal.ScheduledJob;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("I14: a blocking job whose database is down")
class DatabaseWaitTest {
    private static final LockRequest REQUEST = LockRequest.of("report");

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final List<String> events = new ArrayList<>();
    private LockClientOptions options = LockClientOptions.defaults().scheduler(time);
    private Mono<Void> closing = Mono.never();

    @ParameterizedTest
    @CsvSource({"1, 70", "30, 70", "80, 82"})
    void waitsForTheTimeForRetriesIncludingThePoolsTimeout(int poolSeconds, int end) {
        run(REQUEST, Mono.never(), poolSeconds);

        assertThat(events).containsExactly("starts at 2", "gives up at " + end);
    }

    @ParameterizedTest
    @CsvSource({"600, 2, 70", "60, 2, 30", "10, 0, 5"})
    void leavesHalfOfTheMaximumHoldToTheWork(int holdSeconds, int start, int end) {
        run(REQUEST.maxHold(Duration.ofSeconds(holdSeconds)), Mono.never(), 1);

        assertThat(events).containsExactly("starts at " + start, "gives up at " + end);
    }

    @Test
    void retriesEverySecondDespiteALongBackOff() {
        options = options.backOff(Duration.ofSeconds(1), Duration.ofSeconds(45));
        Exception down = new FencingGuardException(FencingGuardException.Kind.TRANSIENT, "down", null);

        run(REQUEST, Mono.defer(() -> time.now(TimeUnit.SECONDS) < 60 ? Mono.error(down) : Mono.empty()), 0);

        assertThat(events).containsExactly("starts at 0", "continues at 60");
    }

    @ParameterizedTest
    @CsvSource({"1, 3", "10, 10"})
    void stopsWaitingAtShutdown(int shutdown, int end) {
        closing = Mono.delay(Duration.ofSeconds(shutdown), time).then().cache();
        closing.subscribe();

        run(REQUEST, Mono.never(), 1);

        assertThat(events).containsExactly("starts at 2", "gives up at " + end);
    }

    /** Runs work that asks for a connection at once, and gets none within the pool's timeout. */
    private void run(LockRequest request, Mono<Void> advance, int poolSeconds) {
        LockClient locks = LockClient.create(InMemoryLockBackend.create(time), options);
        ScheduledJob.Host host = new ScheduledJob.Host("", "pod", () -> false);
        ScheduledJob.annotated(locks, request, new FixedPeriods(Duration.ofHours(1)), host, 1, false)
                .run(trigger -> locks.tryWithLock(request, lease -> {
                    DatabaseWait wait = new DatabaseWait(trigger, lease, advance, closing);
                    return trigger.claim(lease, wait.tryAdvance())
                            .doOnNext(isClaimed -> record("starts"))
                            .then(Mono.delay(Duration.ofSeconds(poolSeconds), time))
                            .filter(timeout -> wait.isPostponed())
                            .flatMap(timeout -> wait.awaitDatabase());
                }))
                .subscribe(isBack -> record(isBack ? "continues" : "gives up"));
        time.advanceTimeBy(Duration.ofMinutes(2));
    }

    private void record(String event) {
        events.add(event + " at " + time.now(TimeUnit.SECONDS));
    }
}
