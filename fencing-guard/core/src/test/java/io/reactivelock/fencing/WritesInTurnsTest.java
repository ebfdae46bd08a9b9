package io.reactivelock.fencing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.turns.TurnWork;
import io.reactivelock.shared.internal.tokens.KnownTurns;
import io.reactivelock.shared.internal.tokens.TurnState;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.scheduler.VirtualTimeScheduler;

/** The writes of re-entries, on the code that all record guards share, in virtual time. (A19) */
class WritesInTurnsTest {
    private static final LockRequest ITEM =
            LockRequest.of("item").waitTime(Duration.ofSeconds(5)).reentrant();

    @AutoClose("dispose")
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private final LockClient locks = LockClient.create(
            InMemoryLockBackend.create(time), LockClientOptions.defaults().scheduler(time));
    private final AcceptingGuard guard = new AcceptingGuard();
    private final Sinks.Empty<Void> reply = Sinks.empty();
    private final Lease outer = now(start(locks.acquire(ITEM)));

    private <T> CompletableFuture<@Nullable T> start(Mono<T> call) {
        CompletableFuture<@Nullable T> result = call.toFuture();
        time.advanceTime();
        return result;
    }

    private static <T> T now(CompletableFuture<@Nullable T> result) {
        return Objects.requireNonNull(result.getNow(null));
    }

    private CompletableFuture<@Nullable Lease> enter() {
        return start(locks.acquire(ITEM).contextWrite(outer::putInto));
    }

    private void cancelDuring(Mono<Void> write) {
        start(locks.withLock(ITEM, lease -> guard.write(lease.token(), write)).contextWrite(outer::putInto))
                .cancel(true);
    }

    @Test
    void theNextTurnWaitsForTheReplyToACancelledWrite() {
        cancelDuring(reply.asMono());
        CompletableFuture<@Nullable Lease> next = start(locks.tryAcquire(ITEM).contextWrite(outer::putInto));
        assertThat(next).isNotDone();

        reply.tryEmitEmpty();
        time.advanceTime();

        assertThat(now(next).isValid()).isTrue();
    }

    @Test
    void aCancelStillStopsTheWorkInsideAWrite() {
        cancelDuring(TurnWork.stoppable(Mono.never()));

        assertThat(enter()).isCompleted();
    }

    @Test
    void aWriteThatNeverEndsFailsTheNextTurnAtItsWaitTime() {
        cancelDuring(Mono.never());
        CompletableFuture<@Nullable Lease> next = enter();

        time.advanceTimeBy(ITEM.waitTime());

        assertThatThrownBy(next::join)
                .hasCauseInstanceOf(LockTimeoutException.class)
                .hasMessageContaining("a write or a transaction that has not ended");
    }

    @Test
    void anUnknownOutcomeFailsAllLaterTurns() {
        cancelDuring(reply.asMono());
        CompletableFuture<@Nullable Lease> waiting = enter();

        reply.tryEmitError(new IOException("no reply"));
        time.advanceTime();

        assertThatThrownBy(waiting::join)
                .hasCauseInstanceOf(LeaseLostException.class)
                .hasMessageContaining("unknown outcome")
                .hasRootCauseMessage("no reply");
        assertThat(enter()).isCompletedExceptionally();
    }

    @Test
    void aRepeatOfTheSameOperationSettlesItsOutcome() {
        Lease first = now(enter());
        List<TurnState> turns = List.of(Objects.requireNonNull(KnownTurns.of(first.token())));
        Mono<Void> lost = Mono.error(new FencingGuardException(Kind.UNKNOWN, "no reply", null));
        assertThat(start(new TurnWork("sale").around(turns, lost))).isCompletedExceptionally();

        assertThat(start(new TurnWork("sale").around(turns, Mono.empty()))).isCompleted();
        now(start(first.release()));

        assertThat(now(enter()).isValid()).isTrue();
    }

    @Test
    void aCancelledCallWritesOnlyUntilTheNextOneStarts() {
        AtomicReference<FencingToken> token = new AtomicReference<>(outer.token());
        start(locks.withLock(ITEM, lease -> Mono.never().doFirst(() -> token.set(lease.token())))
                        .contextWrite(outer::putInto))
                .cancel(true);

        Mono<Void> cleanup = guard.write(Objects.requireNonNull(token.get()), Mono.empty());
        assertThat(start(cleanup)).isCompleted();

        now(enter());

        assertThatThrownBy(start(cleanup)::join)
                .hasCauseInstanceOf(StaleTokenException.class)
                .hasMessageContaining("a later one has started");
    }

    @Test
    void aCallThatHasLostItsLeaseBeginsNoWrite() {
        Lease nested = now(enter());
        now(start(outer.release()));

        assertThatThrownBy(start(guard.write(nested.token(), Mono.empty()))::join)
                .hasCauseInstanceOf(StaleTokenException.class)
                .hasMessageContaining("has lost its lease");
    }

    @Test
    void aReleasedTurnWritesOnlyUntilTheNextOneStarts() {
        Lease first = now(enter());
        now(start(first.release()));
        assertThat(start(guard.write(first.token(), Mono.empty()))).isCompleted();

        Lease second = now(enter());

        Holder holder = first.token().holder();
        FencingToken copy = new FencingToken(first.token().value(), new Holder(holder.high(), holder.low()), "item");
        assertThatThrownBy(start(guard.write(first.token().forAnyResource(), Mono.empty()))::join)
                .hasCauseInstanceOf(StaleTokenException.class)
                .hasMessageContaining("a later one has started");
        assertThat(start(guard.write(copy, Mono.empty()).contextWrite(first::putInto)))
                .as("a copy of the token in the Context of the turn")
                .isCompletedExceptionally();
        assertThat(start(guard.write(second.token(), Mono.empty()))).isCompleted();
        assertThat(start(guard.write(outer.token(), Mono.empty()))).isCompleted();
    }

    /** Its store accepts each token, as a real one accepts the token that all turns share. */
    private static final class AcceptingGuard extends RecordFencingGuard {
        AcceptingGuard() {
            super(FencingGuardOptions.defaults());
        }

        Mono<Void> write(FencingToken token, Mono<Void> request) {
            return guarded("item", token, request);
        }

        @Override
        protected Mono<Void> raise(String resource, FencingToken token) {
            return Mono.empty();
        }

        @Override
        protected Mono<StoredFence> read(String resource) {
            return Mono.empty();
        }

        @Override
        protected @Nullable Kind kind(Throwable failure) {
            return failure instanceof IOException ? Kind.UNKNOWN : null;
        }
    }
}
