package io.reactivelock.sql.internal;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.ChangesJvm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.StepVerifier;
import reactor.test.scheduler.VirtualTimeScheduler;

@ChangesJvm("replaces Reactor's schedulers")
class ReplyTimeoutsTest {
    private static final Duration LENGTH = Duration.ofSeconds(30);

    @Test
    void aSlowReplyRetainsNoLaterWaits() { // G7
        ReplyTimeouts timeouts = new ReplyTimeouts(Duration.ofDays(1));
        Disposable slow = timeouts.limit(Mono.never()).subscribe();

        for (int i = 0; i < 50_000; i++) {
            timeouts.limit(Mono.never()).subscribe().dispose();
            timeouts.limit(Mono.just(1)).block();
        }

        assertThat(timeouts.size()).isEqualTo(1);
        slow.dispose();
        assertThat(timeouts.size()).isZero();
    }

    @Test
    void keepsFiringAfterItsSchedulerWasReplaced() { // G7
        VirtualTimeScheduler first = VirtualTimeScheduler.getOrSet();
        first.advanceTimeBy(Duration.ofDays(1));
        ReplyTimeouts timeouts = new ReplyTimeouts(LENGTH);
        List<Throwable> errors = new ArrayList<>();
        timeouts.limit(Mono.never()).subscribe(null, errors::add);

        first.dispose();
        VirtualTimeScheduler second = VirtualTimeScheduler.getOrSet();
        timeouts.limit(Mono.never()).subscribe(null, errors::add);
        second.advanceTimeBy(LENGTH);

        assertThat(errors).hasSize(2).hasOnlyElementsOfType(TimeoutException.class);
    }

    @Test
    void eachWaitTimesOutOnTimeWhenOthersAreCancelled() { // G7
        List<Integer> ended = new ArrayList<>();
        List<Disposable> waits = new ArrayList<>();
        StepVerifier.withVirtualTime(() -> {
                    ReplyTimeouts timeouts = new ReplyTimeouts(LENGTH);
                    for (int i = 0; i < 5; i++) {
                        int number = i;
                        waits.add(timeouts.limit(Mono.never()).subscribe(nothing -> {}, e -> ended.add(number)));
                        VirtualTimeScheduler.get().advanceTimeBy(Duration.ofSeconds(1));
                    }
                    waits.get(0).dispose();
                    waits.get(2).dispose();
                    VirtualTimeScheduler.get().advanceTimeBy(Duration.ofSeconds(25));
                    return Mono.empty();
                })
                .then(() -> assertThat(ended).isEmpty())
                .thenAwait(Duration.ofSeconds(1))
                .then(() -> assertThat(ended).containsExactly(1))
                .thenAwait(Duration.ofSeconds(3))
                .then(() -> assertThat(ended).containsExactly(1, 3, 4))
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void aSubscriberThatThrowsEndsNoOtherWait() { // G8
        ReplyTimeouts timeouts = new ReplyTimeouts(Duration.ofMillis(1));
        Sinks.Empty<Void> expiry = Sinks.empty();
        timeouts.begin(new ReplyTimeouts.Wait() {
            @Override
            protected void expired() {
                expiry.tryEmitEmpty();
                throw new IllegalStateException("as planned");
            }
        });
        expiry.asMono().block(PATIENCE);
        StepVerifier.create(timeouts.limit(Mono.never())).expectError().verify(PATIENCE);
    }

    @Test
    void startsOnlyAnActivityThatOutlastsTheTimer() { // G7
        VirtualTimeScheduler time = VirtualTimeScheduler.getOrSet();
        try {
            ReplyTimeouts timeouts = new ReplyTimeouts(LENGTH);
            List<Disposable> started = new ArrayList<>();
            Supplier<Disposable> start = () -> {
                started.add(Disposables.single());
                return started.get(started.size() - 1);
            };
            timeouts.startLater(start).dispose();
            Disposable slow = timeouts.startLater(start);
            assertThat(timeouts.size()).isOne();
            assertThat(started).isEmpty();

            time.advanceTimeBy(LENGTH);
            assertThat(started).singleElement().returns(false, Disposable::isDisposed);

            slow.dispose();
            assertThat(started).singleElement().returns(true, Disposable::isDisposed);
        } finally {
            VirtualTimeScheduler.reset();
        }
    }
}
