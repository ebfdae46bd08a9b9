package io.reactivelock.internal;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockException;
import io.reactivelock.LockObserver.GrantPath;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.WaitQueue;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The place of one {@link NamedLock} at the backend, under one holder. Guarded by the lock's monitor.
 *
 * <pre>
 * event           | attempt pending              | parked                   | left, attempt pending
 * ----------------+------------------------------+--------------------------+-----------------------------
 * granted         | the lock accepts the grant   | -                        | return the grant
 * held by another | park                         | -                        | leave the backend's queue
 * error, no reply | park                         | -                        | return a possible grant (A4)
 * turn, hand-off  | ask again after the reply    | ask                      | -
 * timer           | -                            | ask                      | -
 * leave           | await the reply (A3)         | compensate               | -
 * </pre>
 */
final class Seat {
    final Holder holder;

    /** The backend's queue; null if it has none, or for a single try. */
    final @Nullable WaitQueue queue;

    /** Whether the signal of another client's waiter has overtaken the reply that grants the lock. (F11) */
    boolean isContended;

    private final BackendSession session;
    private final LockRequest terms;

    private @Nullable Attempt pending;
    private long parkedUntil;
    private int retries;

    /** Whether to ask without a delay: the seat is new, or a signal arrived after the last attempt was sent. */
    private boolean woken = true;

    /** Whether the backend has signalled a hand-off that no later attempt has found to be over. */
    private boolean isHandedOff;
    /** Whether the backend may have a queue entry or a grant for this holder. */
    private boolean needsCompensation;

    private boolean left;

    // The last reply
    private @Nullable LockBackendException failure;
    private boolean foundHeld;
    private @Nullable Duration heldFor;

    Seat(BackendSession session, LockRequest terms, Holder holder, @Nullable WaitQueue queue) {
        this.session = session;
        this.terms = terms;
        this.holder = holder;
        this.queue = queue;
    }

    /** Returns the delay until the next attempt. */
    long dueIn(Step step) {
        if (pending != null) {
            return Step.NEVER;
        }
        return woken ? 0 : parkedUntil - step.now;
    }

    /** Records an attempt that is about to be sent, and returns it. */
    Attempt expect(Attempt attempt) {
        woken = false;
        pending = attempt;
        return attempt;
    }

    void wake() {
        woken = true;
    }

    /**
     * A hand-off lasts only for the claim time, which a short stall would use up. No work starts on it: the next attempt
     * extends it to the lease time. (F3, F9)
     */
    void onHandOff() {
        woken = true;
        isHandedOff = true;
    }

    GrantPath grantPath() {
        return isHandedOff ? GrantPath.HAND_OFF : GrantPath.ATTEMPT;
    }

    /** Returns whether the lock still wants this reply, as {@link #onBusy} and {@link #onFailure} do. */
    boolean onGranted(Attempt attempt, Step step) {
        return settle(attempt, true, step);
    }

    boolean onBusy(Attempt attempt, AttemptResult reply, Step step) {
        if (!settle(attempt, queue != null, step)) {
            return false;
        }
        failure = null;
        foundHeld = true;
        isHandedOff &= woken;
        if (reply instanceof AttemptResult.Queued queued) {
            parkInQueue(queued, step);
        } else if (reply instanceof AttemptResult.Busy busy) {
            parkAndPoll(busy, step);
        }
        return true;
    }

    /** Parks until a signal arrives, but not forever, because signals can be lost. (F1, F2) */
    private void parkInQueue(AttemptResult.Queued reply, Step step) {
        heldFor = reply.remaining();
        parkedUntil = step.now + BackOff.together(step.now, backOff().queued(reply.checkAfter(), heldFor));
    }

    private void parkAndPoll(AttemptResult.Busy reply, Step step) {
        heldFor = reply.remaining();
        long delay = queue != null
                ? backOff().queued(session.runtime.options.maxBackOff(), heldFor)
                : backOff().polling(retries++, heldFor);
        parkedUntil = step.now + delay;
    }

    boolean onFailure(Attempt attempt, LockBackendException error, Step step) {
        if (!settle(attempt, error.isOutcomeUnknown(), step)) {
            return false;
        }
        failure = error;
        parkedUntil = step.now + backOff().polling(retries++);
        return true;
    }

    private BackOff backOff() {
        return session.runtime.backOff;
    }

    private boolean settle(Attempt attempt, boolean hadEffect, Step step) {
        if (attempt != pending) {
            return false; // the attempt has timed out
        }
        pending = null;
        needsCompensation |= hadEffect;
        if (left) {
            compensate(step);
            step.send(session.runtime.pendingWork::exit);
        }
        return !left;
    }

    /** Gives the seat up. A pending attempt is awaited, so that the compensation cannot overtake it. (A3) */
    void leave(Step step) {
        left = true;
        if (pending == null) {
            compensate(step);
        } else {
            session.runtime.pendingWork.enter();
        }
    }

    private void compensate(Step step) {
        if (needsCompensation) {
            step.send(ReleaseTask.compensation(session, terms, holder, step.now, step.now)::start);
        }
    }

    /**
     * Explains why a waiter got no lease within its wait time. A silent backend is an unknown outcome, unless the
     * waiter spent part of that time behind a lease of this client. (A4)
     */
    LockException deadlineError(Duration waitTime, boolean waitedForLease) {
        if (failure != null) {
            return failure;
        }
        return foundHeld || waitedForLease
                ? new LockTimeoutException(terms.name(), waitTime, heldFor)
                : BackendErrors.noReply(terms.name(), waitTime, session.hasReplied());
    }
}
