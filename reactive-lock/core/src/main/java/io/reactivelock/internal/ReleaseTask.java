package io.reactivelock.internal;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockRequest;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * One release, or the compensation of a grant or a queue entry that no caller owns. The request is repeated after
 * transient failures until the lease time is over, and is never cancelled. Repeating is safe, because the request
 * affects only its own holder. A caller waits for the result at most for its wait time. (C1, C3, C8)
 *
 * <p>The task outlives its {@link NamedLock}. Its monitor guards only its own retries.
 */
final class ReleaseTask extends TimerEntry implements CoreSubscriber<Boolean> {
    private final BackendSession session;
    private final LockRequest request;
    private final Holder holder;
    private final long keptUntil;
    private final long createdAt;

    /** The caller's result; null for a compensation. */
    private final Sinks.@Nullable One<Boolean> result;

    // Guarded by this
    private int failures;
    private boolean retrying;
    private long retryAt;
    private boolean reported;
    private boolean done;

    /** Counts the task as pending work at once, so that a closing client also waits for a task that has not started. */
    ReleaseTask(
            BackendSession session,
            LockRequest request,
            Holder holder,
            long keptUntil,
            Sinks.@Nullable One<Boolean> result,
            long now) {
        this.session = session;
        this.request = request;
        this.holder = holder;
        this.keptUntil = keptUntil;
        this.result = result;
        createdAt = now;
        session.runtime.pendingWork.enter();
    }

    static ReleaseTask compensation(
            BackendSession session, LockRequest request, Holder holder, long keptUntil, long now) {
        return new ReleaseTask(session, request, holder, keptUntil, null, now);
    }

    void start() {
        if (session.renewals.isSending()) {
            session.renewals.sendAfterRound(this::send);
        } else {
            send();
        }
    }

    private void send() {
        ForeignCode.subscribe(this::call, this);
        updateTimer();
    }

    private Mono<Boolean> call() {
        if (keptUntil - createdAt > 0 && keptUntil - session.runtime.clock.nanos() > 0) {
            return session.expireAt(request.name(), holder, keptUntil);
        }
        return result == null ? session.leave(request.name(), holder) : session.backend.release(request.name(), holder);
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Boolean freed) {
        if (finish() && claimReport() && result != null) {
            Sinks.One<Boolean> caller = result;
            signalCaller(() -> caller.tryEmitValue(freed));
        }
    }

    @Override
    public void onComplete() {
        if (!isDone()) {
            fail(BackendErrors.emptyReply(request.name(), "a release"));
        }
    }

    @Override
    public void onError(Throwable error) {
        LockBackendException failure = BackendErrors.of(request.name(), error);
        if (failure.isTransient()) {
            planRetry(session.runtime.clock.nanos());
            updateTimer();
        } else {
            fail(failure);
        }
    }

    @Override
    void onDue(long now) {
        session.runtime.signalThreads.run(() -> continueAt(now));
    }

    private void continueAt(long now) {
        if (now - deadline() >= 0) {
            giveUp();
            return;
        }
        boolean callerTimedOut = now - callerDeadline() >= 0 && claimReport();
        if (claimRetry(now)) {
            send();
        } else {
            updateTimer();
        }
        if (callerTimedOut) {
            report(unconfirmed());
        }
    }

    @Override
    void onClose() {
        giveUp();
    }

    private Duration waitTime() {
        return result == null ? request.leaseTime() : request.waitTime();
    }

    private long callerDeadline() {
        return createdAt + waitTime().toNanos();
    }

    private long deadline() {
        return createdAt + Math.max(waitTime().toNanos(), request.leaseTime().toNanos());
    }

    private void updateTimer() {
        if (placeTimer()) {
            session.runtime.timers.arm();
        } else {
            giveUp(); // the client has closed, so no timer would end the caller's wait
        }
    }

    private synchronized boolean placeTimer() {
        long next = reported ? deadline() : callerDeadline();
        return done || session.runtime.timers.place(this, retrying && retryAt - next < 0 ? retryAt : next);
    }

    private synchronized void planRetry(long now) {
        retrying = true;
        retryAt = now + session.runtime.backOff.polling(failures++);
    }

    private synchronized boolean claimRetry(long now) {
        boolean isDue = !done && retrying && now - retryAt >= 0;
        retrying &= !isDue;
        return isDue;
    }

    private synchronized boolean claimReport() {
        boolean isFirst = !reported;
        reported = true;
        return isFirst;
    }

    private synchronized boolean claimEnd() {
        boolean isFirst = !done;
        done = true;
        return isFirst;
    }

    private synchronized boolean isDone() {
        return done;
    }

    private boolean finish() {
        if (!claimEnd()) {
            return false;
        }
        session.runtime.timers.cancel(this);
        session.runtime.pendingWork.exit();
        return true;
    }

    private void giveUp() {
        fail(unconfirmed());
    }

    private void fail(LockBackendException failure) {
        if (finish() && claimReport()) {
            report(failure);
        }
    }

    private void report(LockBackendException failure) {
        Sinks.One<Boolean> caller = result;
        if (caller == null) {
            session.failedCompensation.log(failure);
        } else {
            signalCaller(() -> caller.tryEmitError(failure));
        }
    }

    static void signalCaller(Runnable signal) {
        ForeignCode.run("A subscriber threw while handling the result of a release", signal);
    }

    private LockBackendException unconfirmed() {
        return BackendErrors.unconfirmedRelease(request.name(), waitTime());
    }
}
