package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.LockBackend;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/**
 * Contract tests for permits whose queue passes over all waiters of a client that has missed a hand-off, in addition to
 * the {@link PermitsContract}.
 */
public interface PermitHandOffContract extends PermitsContract {
    @Test
    @DisplayName("I8: a dead client delays the queue by one claim time, not by one per waiter")
    default void passesOverADeadClient() {
        Contender holder = new Contender(this);
        holder.take();
        LockBackend dead = another();
        lineUpMany(holder.on(dead));
        time().await(dead.close().thenReturn(true));

        assertServesBehindTheDead(holder);
    }

    @Test
    @DisplayName("I8: a silent client with open connections also delays the queue by only one claim time")
    default void passesOverASilentClient() {
        Contender holder = new Contender(this);
        holder.take();
        LockBackend silent = another();
        try (TurnRecorder unheeded = new TurnRecorder(silent.waitQueue().orElseThrow(), time())) {
            List<Holder> waiters = lineUpMany(holder.on(silent));

            assertServesBehindTheDead(holder);
            unheeded.awaitAny(waiters);
        }
        time().await(silent.close().thenReturn(true));
    }

    @Test
    @DisplayName("I8: a live client that missed a hand-off is told to enqueue its other waiters again")
    default void tellsAClientThatWasPassedOver() {
        Contender holder = new Contender(this);
        holder.take();
        LockBackend slow = another();
        try (TurnRecorder turns = new TurnRecorder(slow.waitQueue().orElseThrow(), time())) {
            Contender late = holder.rival().on(slow).lineUp();
            Contender other = late.rival().lineUp();
            Contender next = holder.rival().lineUp();

            assertThat(holder.release()).isTrue();
            turns.await(late.holder());
            next.enterWhenFree();

            turns.awaitRecall(other.holder());
        }
        time().await(slow.close().thenReturn(true));
    }

    /** Enqueues so many waiters that the sum of their claim times exceeds the test's time limit. */
    private static List<Holder> lineUpMany(Contender model) {
        return Stream.generate(model::rival)
                .limit(Rounds.of(200, 10))
                .map(waiter -> waiter.lineUp().holder())
                .toList();
    }

    /**
     * Asserts that a live client at the end of the queue gets the lock, checking at the interval that the server sets.
     */
    private void assertServesBehindTheDead(Contender holder) {
        LockClient living = LockClient.create(new OpenBackend(backend()), time().options());
        try {
            Mono<Lease> lease = living.acquire(LockRequest.of(holder.name()).waitTime(longLeaseTime()))
                    .cache();
            lease.subscribe(granted -> {}, e -> {}); // awaited below
            assertThat(holder.release()).isTrue();

            assertThat(time().await(lease.map(Lease::isValid))).isTrue();
        } finally {
            time().await(living.close().thenReturn(true));
        }
    }
}
