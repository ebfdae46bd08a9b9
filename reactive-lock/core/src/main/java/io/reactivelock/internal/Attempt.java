package io.reactivelock.internal;

import io.reactivelock.LockRequest;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * One request of a {@link Seat} for the lock. Its reply, error or timeout is an event of the {@link NamedLock}. The
 * attempt times out only when its grant could no longer be valid; a waiter's deadline does not cancel it. (A1, A4)
 */
final class Attempt extends TimerEntry implements Runnable, CoreSubscriber<AttemptResult> {
    private static final LeaseClock.Timestamp UNSENT = new LeaseClock.Timestamp(0, 0);
    private static final AtomicReferenceFieldUpdater<Attempt, @Nullable Subscription> UPSTREAM =
            AtomicReferenceFieldUpdater.newUpdater(Attempt.class, Subscription.class, "upstream");

    final Seat seat;
    final LockRequest request;
    private final NamedLock lock;
    private final BackendSession session;
    private final Context context;
    private final int tokens;

    /** The start of the grant's validity. (A5) */
    private LeaseClock.Timestamp sent = UNSENT;

    @SuppressWarnings("unused") // through UPSTREAM
    private volatile @Nullable Subscription upstream;

    private boolean replied;

    /** Keeps no reference to the waiter, through which a driver could keep a dropped lease reachable. (C9) */
    Attempt(NamedLock lock, Seat seat, AcquireSubscription waiter, int tokens) {
        this.lock = lock;
        this.seat = seat;
        this.tokens = tokens;
        session = lock.session;
        request = waiter.request;
        context = waiter.context;
    }

    /** Sends the request. */
    @Override
    public void run() {
        sent = session.runtime.clock.timestamp();
        session.runtime.timers.schedule(this, sent.nanos() + LeaseTerms.validityNanos(request));
        session.unusedNames.sweepIfDue(sent.nanos()); // first, because the reply can run the holder's work
        ForeignCode.subscribe(this::call, this);
    }

    /** The backend gets the waiter's Context, but an {@code onErrorContinue} in it must not skip errors. (A4) */
    private Mono<AttemptResult> call() {
        Mono<AttemptResult> reply = seat.queue == null
                ? session.backend.tryAcquire(command())
                : seat.queue.enqueue(command(), session.signals.checkInterval);
        return context.isEmpty() ? reply : reply.onErrorStop();
    }

    private AcquireCommand command() {
        Permits permits = request.permits().orElse(Permits.LOCK);
        return new AcquireCommand(
                request.name(), seat.holder, request.leaseTime(), request.tokenAbove(), tokens, permits);
    }

    @Override
    public Context currentContext() {
        return context;
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        if (Operators.setOnce(UPSTREAM, this, subscription)) {
            subscription.request(Long.MAX_VALUE);
        }
    }

    @Override
    public void onNext(AttemptResult reply) {
        replied = true;
        session.markReplied();
        session.runtime.timers.cancel(this);
        if (reply instanceof AttemptResult.Granted granted) {
            session.runtime.floors.granted(request.name(), granted.token());
            long validUntil = sent.nanos() + LeaseTerms.validityNanos(request, granted.leaseTime());
            lock.onGranted(this, new Grant(seat.holder, granted, request, sent, validUntil));
        } else {
            lock.onBusy(this, reply);
        }
    }

    @Override
    public void onError(Throwable error) {
        session.runtime.timers.cancel(this);
        lock.onFailure(this, BackendErrors.of(request.name(), error));
    }

    @Override
    public void onComplete() {
        if (!replied) {
            onError(BackendErrors.emptyReply(request.name(), "an attempt"));
        }
    }

    @Override
    void onDue(long now) {
        session.runtime.signalThreads.run(() -> {
            ForeignCode.run("A driver threw while cancelling an attempt", () -> Operators.terminate(UPSTREAM, this));
            lock.onFailure(this, BackendErrors.noReply(request.name(), request.leaseTime(), session.hasReplied()));
        });
    }
}
