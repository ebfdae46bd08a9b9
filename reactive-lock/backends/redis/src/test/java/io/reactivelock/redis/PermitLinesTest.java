package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.redis.RedisFixture.CHECK;
import static io.reactivelock.redis.RedisFixture.LEASE;
import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** The moments at which a client sends its attempts for two permits, in virtual time. F13 */
@Tag("full")
class PermitLinesTest {
    private static final int LIMIT = 2;

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final LocalTurns turns = new LocalTurns();
    private final PermitLines lines = new PermitLines(turns, time);

    /** The holders of the signalled turns, and "release" for each release that was sent. */
    private final List<Object> log = new ArrayList<>();

    private final Holder first = holder();
    private final Holder second = holder();
    private final Holder third = holder();
    private Disposable listening;

    @BeforeEach
    void openTheLine() {
        listening = Flux.<WaitSignal>create(sink -> {
                    turns.addListener(sink);
                    sink.onDispose(() -> turns.removeListener(sink));
                })
                .subscribe(signal -> log.add(((WaitSignal.Turn) signal).holder()));
        assertThat(isSent(holder(), 1)).isTrue();
    }

    @AfterEach
    void dispose() {
        listening.dispose();
        time.dispose();
    }

    @Test
    @DisplayName("permits that change hands slowly hold no request back")
    void slowReleasesHoldNoRequestBack() {
        for (int i = 0; i < 100; i++) {
            time.advanceTimeBy(ofMillis(11));
            release(holder());
        }

        assertThat(isSent(first, 2)).isTrue();
        assertThat(isSent(second, 1)).isTrue();
    }

    @Test
    @DisplayName("a request beyond the limit follows the release that makes room")
    void aRequestBeyondTheLimitFollowsARelease() {
        takeAllAfterQuickReleases();
        assertThat(isSent(second, 1)).isFalse();

        release(first);

        assertThat(log).containsExactly("release", second);
        assertThat(isSent(second, 1)).isTrue();
    }

    @Test
    @DisplayName("I8: a large request is sent as soon as one permit is left, and small ones stay behind it")
    void keepsTheOrder() {
        takeAllAfterQuickReleases();
        Holder large = holder();
        assertThat(List.of(isSent(second, 1), isSent(large, 2), isSent(third, 1)))
                .containsOnly(false);

        release(first);

        assertThat(log).containsExactly("release", second, large);
    }

    @Test
    @DisplayName("I8: without a release, requests are sent in their order within 50 ms")
    void boundsTheWait() {
        takeAllAfterQuickReleases();
        time.advanceTimeBy(ofMillis(1));
        isSent(second, 1);
        isSent(third, 1);

        time.advanceTimeBy(ofMillis(39));
        assertThat(log).isEmpty();
        time.advanceTimeBy(ofMillis(11));
        assertThat(log).containsExactly(second, third);
    }

    @Test
    @DisplayName("F5: a waiter that leaves gets no turn and takes no room")
    void aWaiterThatLeavesGetsNoTurn() {
        takeAllAfterQuickReleases();
        isSent(second, 2);
        isSent(third, 1);

        lines.leave("a", second, Mono.empty()).subscribe();
        release(first);

        assertThat(log).containsExactly("release", third);
    }

    @Test
    @DisplayName("a waiter that asks again gets its turn at once, behind the earlier ones")
    void aWaiterThatAsksAgainGetsItsTurnAtOnce() {
        takeAllAfterQuickReleases();
        isSent(second, 1);
        isSent(third, 1);
        isSent(holder(), 1);

        assertThat(isSent(third, 1)).isFalse();

        assertThat(log).containsExactly(second, third);
        assertThat(isSent(third, 1)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @DisplayName("a request that Redis has queued confirms its hand-off at once, even if the line no longer counts it")
    void neverHoldsBackAQueuedRequest(boolean keepsLineOpen) {
        assertThat(isSent(second, 1)).isTrue();
        for (int i = 0; i < 220; i++) {
            time.advanceTimeBy(ofMillis(5));
            if (keepsLineOpen) {
                release(holder());
            }
        }
        assertThat(isSent(holder(), 1)).isTrue();
        takeAllAfterQuickReleases();
        assertThat(isSent(third, 1)).isFalse();

        assertThat(isSent(second, 1)).isTrue();
    }

    @Test
    @DisplayName("G7: a queued request is forgotten when it is granted or leaves")
    void forgetsAQueuedRequest() {
        isSent(second, 1);
        isSent(third, 1);
        get(lines.enqueue(
                new AcquireCommand("a", second, LEASE, 0, 1, new Permits(1, LIMIT)),
                Mono.just(new AttemptResult.Granted(1, 1, false, LEASE))));
        release(second);
        lines.leave("a", third, Mono.empty()).subscribe();
        takeAllAfterQuickReleases();

        assertThat(List.of(isSent(second, 1), isSent(third, 1))).containsOnly(false);
    }

    @Test
    @DisplayName("I9: a request with another limit is sent at once")
    void sendsARequestWithAnotherLimitAtOnce() {
        takeAllAfterQuickReleases();

        assertThat(isSent(second, new Permits(1, LIMIT + 1))).isTrue();
    }

    @Test
    @DisplayName("F8: no request waits for a turn that could not arrive")
    void holdsNothingBackWithoutAListener() {
        takeAllAfterQuickReleases();
        listening.dispose();

        assertThat(isSent(second, 1)).isTrue();
    }

    @Test
    @DisplayName("a lease that ends without a release stops counting")
    void forgetsALostLease() {
        takeAllAfterQuickReleases();
        for (int i = 0; i < 220; i++) {
            time.advanceTimeBy(ofMillis(5));
            release(holder());
        }

        assertThat(isSent(second, 1)).isTrue();
    }

    @Test
    @DisplayName("G7: the line and its timer end after the last release")
    void endsTheLineAfterTheLastRelease() {
        takeAllAfterQuickReleases();
        time.advanceTimeBy(ofMillis(50));
        long timers = time.getScheduledTaskCount();

        time.advanceTimeBy(Duration.ofSeconds(1));

        assertThat(time.getScheduledTaskCount()).isEqualTo(timers);
        assertThat(isSent(second, 1)).isTrue();
    }

    private void takeAllAfterQuickReleases() {
        for (int i = 0; i < 16; i++) {
            release(holder());
        }
        assertThat(isSent(first, LIMIT)).isTrue();
        log.clear();
    }

    private void release(Holder holder) {
        lines.release("a", holder, Mono.fromSupplier(() -> log.add("release"))).subscribe();
    }

    private boolean isSent(Holder holder, int count) {
        return isSent(holder, new Permits(count, LIMIT));
    }

    private boolean isSent(Holder holder, Permits permits) {
        AttemptResult queued = new AttemptResult.Queued(LEASE, CHECK, Duration.ZERO);
        return get(lines.enqueue(new AcquireCommand("a", holder, LEASE, 0, 1, permits), Mono.just(queued)))
                .equals(queued);
    }
}
