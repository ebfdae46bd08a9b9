package io.reactivelock.internal;

import io.reactivelock.Holder;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LeaseLoss.Reason;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.LockException;
import io.reactivelock.LockObserver.GrantPath;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.RenewalResult;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;

/**
 * The state of one lock name in one client, for all acquires that {@link NamedLocks} lets share it.
 *
 * <pre>
 * waiters | seat  | lease  | decision after every event
 * --------+-------+--------+----------------------------------------------------------------
 * none    | taken | any    | leave the seat
 * none    | none  | none   | end this object
 * some    | none  | none   | take a seat, and send an attempt
 * some    | none  | held   | take a seat when the batch of local hand-offs ends (F11)
 * some    | none  | ending | take a seat when the release is sent, or after 50 ms (B7)
 * some    | due   | any    | send the next attempt
 * any     | any   | any    | if the client is closing, fail the waiters and lose the lease (C7, C13)
 * </pre>
 *
 * <p>Each event is one {@link Step} under this object's monitor. The event changes the {@link Waiters}, the
 * {@link Seat} or the {@link NamedLease}, which have no monitor of their own; then {@link #decide} applies the table.
 * Calls to subscribers, drivers and schedulers are effects of the step, and run after the monitor is released.
 */
final class NamedLock extends TimerEntry {
    /** Limits the tokens for callers that have not arrived, because unused tokens would run ahead of the clock. */
    private static final int EXPECTED_BATCH = 100;

    private static final String OF_THIS_CLIENT = "held by another holder in this same client";
    private static final String HOW_TO_REENTER =
            "; if that is the caller itself, pass its lease on, and make the request reentrant()";

    /** The request that created this object. All waiters share its lock name and lease time. */
    final LockRequest terms;

    final BackendSession session;
    private final ClientRuntime runtime;
    private final boolean singleTry;

    // Guarded by this
    private final Step currentStep = new Step();
    private final Waiters waiters;
    private @Nullable Seat seat;
    private @Nullable NamedLease lease;
    private int returnedGrants;
    private boolean hadSeat;
    private boolean ended;

    NamedLock(BackendSession session, LockRequest terms, boolean singleTry) {
        this.session = session;
        this.terms = terms;
        this.singleTry = singleTry;
        runtime = session.runtime;
        waiters = new Waiters(runtime);
    }

    // Steps and decisions

    void step(Consumer<Step> event) {
        apply(event, null);
    }

    /** Takes a step for a timer or a renewal, whose threads must not run user code. (B8, G6) */
    private void stepInBackground(Consumer<Step> event) {
        apply(event, runtime.signalThreads);
    }

    private void apply(Consumer<Step> event, @Nullable SignalThreads effectThreads) {
        LeaseClock.Timestamp time = runtime.clock.read(); // outside the monitor: the scheduler may be the user's
        Runnable effects;
        synchronized (this) {
            currentStep.begin(time);
            loseIfInvalid(currentStep);
            event.accept(currentStep);
            decide(currentStep);
            effects = currentStep.end(effectThreads);
        }
        runtime.timers.arm(); // first, so that a blocking subscriber delays no renewal
        if (effects != null) {
            Step.run(effects);
        }
    }

    /** Takes a step without an event, to notice that the lease has expired or that the client is closing. */
    void refresh() {
        step(step -> {});
    }

    private void decide(Step step) {
        if (runtime.isClosing()) {
            waiters.endAll(waiter -> waiter.fail(new LockClientDisposedException(terms.name())), step);
            if (lease != null && !lease.outlastsClosing()) {
                lose(Reason.DISPOSED, step);
            }
        }
        AcquireSubscription first = waiters.first();
        if (first != null) {
            askBackend(first, step);
        } else {
            leaveSeat(step);
            endIfUnused(step);
        }
        updateTimer(step);
    }

    private void askBackend(AcquireSubscription first, Step step) {
        if (seat == null && (lease == null || lease.seatDueIn(step) <= 0)) {
            takeSeat(first);
        }
        if (seat != null && seat.dueIn(step) <= 0) {
            // One token per local hand-off. Where callers queue, more of them arrive during the batch. Without a queue
            // in the store, a long batch would leave the clients that poll few chances.
            int expected = waiters.size() > 1 && seat.queue != null
                    ? Math.max(waiters.size(), EXPECTED_BATCH)
                    : waiters.size();
            int tokens = Math.min(expected, runtime.options.localHandOffLeases());
            step.send(seat.expect(new Attempt(this, seat, first, tokens)));
        }
    }

    private void takeSeat(AcquireSubscription first) {
        // Each seat needs its own holder, because the compensation of an earlier seat may still be pending.
        Holder holder = hadSeat ? runtime.holders.next() : first.holder();
        hadSeat = true;
        seat = new Seat(session, terms, holder, singleTry ? null : session.waitQueue);
        if (seat.queue != null) {
            session.signals.addSeat(holder, this); // before the first attempt, because a signal can overtake its reply
        }
    }

    private void leaveSeat(Step step) {
        if (seat != null) {
            session.signals.removeSeat(seat.holder);
            seat.leave(step);
            seat = null;
        }
    }

    private void endIfUnused(Step step) {
        if (lease == null && !ended) {
            ended = true;
            session.locks.remove(this, step);
        }
    }

    private void updateTimer(Step step) {
        long delay = lease == null ? Step.NEVER : lease.dueIn(step);
        if (seat != null) {
            delay = Math.min(delay, seat.dueIn(step));
        } else if (lease != null && !waiters.isEmpty()) {
            delay = Math.min(delay, lease.seatDueIn(step));
        }
        if (delay == Step.NEVER) {
            runtime.timers.cancel(this);
        } else if (lease != null && !lease.held) {
            runtime.timers.placeNoLater(this, step.now + delay); // a hand-off then needs no move in the heap
        } else {
            runtime.timers.place(this, step.now + delay);
        }
    }

    @Override
    void onDue(long now) {
        stepInBackground(step -> {
            if (lease != null && lease.startRenewalIfDue(step)) {
                session.renewals.add(lease.grant, this, step.now);
            }
        });
    }

    // Events of a waiter

    void join(AcquireSubscription waiter) {
        step(step -> {
            if (ended) {
                step.send(() -> session.locks.join(waiter));
            } else if (waiter.enter(this, returnedGrants)) {
                waiters.add(waiter, lease != null, step);
            }
        });
    }

    void leave(AcquireSubscription waiter) {
        step(step -> waiters.remove(waiter));
    }

    void onDeadline(AcquireSubscription waiter) {
        stepInBackground(step -> waiters.fail(waiter, deadlineError(waiter), step));
    }

    private LockException deadlineError(AcquireSubscription waiter) {
        Duration waitTime = waiter.request.waitTime();
        LockException error = seat == null
                ? new LockTimeoutException(terms.name(), waitTime, null)
                : seat.deadlineError(waitTime, lease != null || returnedGrants != waiter.returnedGrantsAtJoin);
        String holder = waiter.request.isReentrant() ? OF_THIS_CLIENT : OF_THIS_CLIENT + HOW_TO_REENTER;
        return lease != null && error instanceof LockTimeoutException timeout
                ? new LockTimeoutException(
                        terms.name(), waitTime, timeout.heldFor().orElse(null), holder)
                : error;
    }

    // Events of the seat

    void onGranted(Attempt attempt, Grant grant) {
        step(step -> {
            if (!grant.isValid(attempt.request, step)) {
                failAttempt(attempt, BackendErrors.lateGrant(terms.name()), step);
            } else if (attempt.seat.onGranted(attempt, step)) {
                accept(grant, attempt.seat.grantPath(), step);
            }
        });
    }

    void onBusy(Attempt attempt, AttemptResult reply) {
        step(step -> {
            if (!attempt.seat.onBusy(attempt, reply, step)) {
                return;
            }
            if (singleTry) {
                waiters.endAll(AcquireSubscription::completeEmpty, step);
            } else {
                waiters.admitFirst(step);
                step.send(session.signals::listenForTurns);
            }
        });
    }

    void onFailure(Attempt attempt, LockBackendException failure) {
        step(step -> failAttempt(attempt, failure, step));
    }

    private void failAttempt(Attempt attempt, LockBackendException failure, Step step) {
        if (attempt.seat.onFailure(attempt, failure, step) && (singleTry || !failure.isTransient())) {
            waiters.endAll(waiter -> waiter.fail(failure), step);
        }
    }

    void onTurn(Holder holder) {
        step(step -> {
            if (seat != null && seat.holder.equals(holder)) {
                seat.wake();
            }
        });
    }

    void onHandOff(Holder holder) {
        step(step -> {
            if (seat != null && seat.holder.equals(holder)) {
                seat.onHandOff();
            }
        });
    }

    private void accept(Grant grant, GrantPath path, Step step) {
        // A new grant proves that the old one has ended, even before the backend says so. (B7)
        lose(Reason.TAKEN, step);
        AcquireSubscription next = claimNext(grant, step);
        if (next == null) {
            leaveSeat(step); // returns the grant
            return;
        }
        if (seat != null && seat.isContended) {
            grant.markContended();
        }
        session.signals.addGrant(grant, this, step); // first, so that a signal finds the seat or the grant
        session.signals.removeSeat(grant.holder);
        seat = null;
        startLease(next, grant, path, step);
    }

    private @Nullable AcquireSubscription claimNext(Grant grant, Step step) {
        return runtime.isClosing() ? null : waiters.claimNext(grant, step);
    }

    private void startLease(AcquireSubscription waiter, Grant grant, GrantPath path, Step step) {
        lease = new NamedLease(this, grant, waiter, step);
        step.signal(new Delivery(waiter, lease, path));
    }

    // Events of the grant. They reach its current lease, even if a hand-off replaced the lease that asked. (F10)

    void onRenewed(RenewalResult.Renewed reply, LeaseClock.Timestamp sent) {
        stepInBackground(step -> {
            if (lease != null && lease.uses(reply.holder())) {
                lease.onRenewed(reply, sent, step);
                loseIfInvalid(step);
            }
        });
    }

    void onRenewalFailed(Holder holder, Throwable failure) {
        stepInBackground(step -> {
            if (lease != null && lease.uses(holder)) {
                lease.onRenewalFailed(failure, step);
            }
        });
    }

    void onTaken(Holder holder) {
        stepInBackground(step -> {
            if (lease != null && lease.uses(holder)) {
                lose(Reason.TAKEN, step);
            }
        });
    }

    void onContended(Holder holder) {
        step(step -> {
            if (lease != null && lease.uses(holder)) {
                lease.grant.markContended();
            } else if (seat != null && seat.holder.equals(holder)) {
                seat.isContended = true;
            }
        });
    }

    // The end of a lease

    /** Ends the lease first and passes the lock on in a second step, so that a loss in between stops a hand-off. */
    void release(NamedLease released, CoreSubscriber<? super Boolean> caller) {
        step(step -> {
            if (released.markEnded(step)) {
                step.signal(() -> passOn(released, caller));
            } else {
                released.releaseLostLock(step);
                step.signal(() -> released.subscribeToResult(caller));
            }
        });
    }

    private void passOn(NamedLease released, CoreSubscriber<? super Boolean> caller) {
        released.signalRelease();
        step(step -> {
            AcquireSubscription next = released.mayHandOff(step) ? claimNext(released.grant, step) : null;
            if (next == null) {
                returnGrant(released, released.releaseTask(step), step);
                step.signal(() -> released.subscribeToResult(caller));
            } else {
                step.signal(() -> released.confirmHandOff(caller)); // first, because the next work may take long
                startLease(next, released.grant, GrantPath.LOCAL_HAND_OFF, step);
            }
        });
    }

    private void loseIfInvalid(Step step) {
        Reason reason = lease == null ? null : lease.lossReason(step.now, step.wallAhead);
        if (reason != null) {
            lose(reason, step);
        }
    }

    private void lose(Reason reason, Step step) {
        NamedLease lost = lease;
        LeaseLoss loss = lost == null ? null : lost.markLost(reason, step);
        if (lost != null && loss != null) {
            runtime.pendingWork.enter(); // a new grant may replace the lease, and this lock may end before the signal
            step.signalOn(runtime.signalThreads, () -> afterLoss(lost, loss));
        }
    }

    /** Cancels the work before it returns the grant, so that no other holder starts earlier. (B7) */
    private void afterLoss(NamedLease lost, LeaseLoss loss) {
        lost.signalLoss(loss);
        boolean compensates = loss.reason() != Reason.TAKEN && !lost.awaitsTheWork(loss.reason());
        step(step -> returnGrant(lost, compensates ? lost.compensation(step) : null, step));
        runtime.pendingWork.exit();
    }

    /** Keeps the state "ending" until the release has started, so that the next attempt follows it. */
    private void returnGrant(NamedLease last, @Nullable ReleaseTask release, Step step) {
        last.grant.end();
        session.signals.removeGrant(last.grant.holder);
        step.send(() -> {
            if (release != null) {
                release.start();
            }
            onGrantReturned(last);
        });
    }

    private void onGrantReturned(NamedLease last) {
        step(step -> {
            if (lease == last) {
                lease = null;
                returnedGrants++;
            }
        });
    }
}
