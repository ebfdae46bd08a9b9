package io.reactivelock.internal;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.shared.internal.KnownTurns;
import io.reactivelock.shared.internal.TurnState;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Operators;
import reactor.core.scheduler.Scheduler;

/**
 * One re-entry: first a waiter with its deadline, and then the state behind a {@link NestedLease}. It forgets its
 * subscriber and the outer lease when it signals, so that an abandoned lease still stops its renewals. (C9)
 */
final class Turn extends TimerEntry implements Subscription, TurnState {
    /** Limits the memory for a stream that never ends. */
    static final int MOST_READ_AHEAD = 100_000;

    static final String COLLECT_FIRST =
            "collect the stream before its consumer takes the lock, or move the consumer into the stream's work";

    final Turns turns;
    final Thread thread = Thread.currentThread();
    final LossSignal lost = new LossSignal();

    /** The caller's {@linkplain KnownTurns#inBranch branch}, if known. It is weak, because it can refer to the lease. */
    final WeakReference<@Nullable Object> branch;

    // Changed under the monitor of the turns
    final Turns.Level inner = new Turns.Level();

    @Nullable
    Turn parent;

    @Nullable
    LeaseLoss loss;

    volatile boolean hasEnded;
    volatile long lastCommitBefore;
    volatile boolean followsWrite;
    volatile boolean isFull;

    /** Whether this waiter has arrived from within an emission of the stream before it. */
    boolean isConsumer;

    /** The number of elements that the stream before this waiter had emitted at its arrival. */
    long emittedAtArrival = -1;

    /** Whether this single try has run out of time behind a running turn, and may be a parallel branch. */
    boolean givesWay;

    /** Whether this turn, or one inside it, has advanced or checked a fence. */
    boolean hasMetFence;

    // Set once, by the turn's own work
    volatile boolean isKept;
    volatile boolean isLent;
    volatile boolean hasEmitted;
    private volatile boolean isWatched;

    // The elements of this turn's stream, and its consumer's demand for them
    final AtomicLong emitted = new AtomicLong();
    final AtomicLong demanded = new AtomicLong();

    /** Lets the stream of this turn go on without demand. */
    volatile Runnable readAhead = () -> {};

    /** The thread that passes an element of this turn's stream to its consumer right now. */
    volatile @Nullable Thread emitter;

    private final MonoAcquire source;
    private final ClientRuntime runtime;
    private final long deadline;
    private final AtomicBoolean isRequested = new AtomicBoolean();

    /** Taken by the one signal, or by a cancel before it. A later cancel means nothing. (G2) */
    private final AtomicReference<@Nullable Caller> caller;

    private record Caller(CoreSubscriber<? super Lease> actual, Lease outer) {}

    /** Tells {@link Reentries} that the outer lease was released during the wait. It never reaches a subscriber. */
    static final class Released extends RuntimeException {
        private static final long serialVersionUID = 1L;

        final Duration waitLeft;

        Released(Duration waitLeft) {
            super("the outer lease was released", null, false, false);
            this.waitLeft = waitLeft;
        }
    }

    Turn(Turns turns, MonoAcquire source, Lease outer, CoreSubscriber<? super Lease> actual) {
        this.turns = turns;
        this.source = source;
        this.branch = new WeakReference<>(KnownTurns.branchOf(actual.currentContext()));
        this.runtime = source.session.runtime;
        this.parent = outer instanceof NestedLease nested ? nested.turn : null;
        this.deadline = runtime.clock.nanos() + source.request.waitTime().toNanos();
        this.caller = new AtomicReference<>(new Caller(actual, outer));
    }

    boolean sharesBranchWith(@Nullable Turn other) {
        Object own = branch.get();
        return own != null && other != null && other.branch.refersTo(own);
    }

    boolean isSingleTry() {
        return source.singleTry;
    }

    /** Tells whether the stream of this turn has waited for demand ever since a waiter has arrived. */
    boolean hasStalledFor(Turn waiter) {
        long count = emitted.get();
        return count > 0 && count == waiter.emittedAtArrival && count >= demanded.get();
    }

    @Override
    public void request(long n) {
        if (Operators.validate(n) && isRequested.compareAndSet(false, true)) {
            turns.join(this);
            if (caller.get() != null) {
                runtime.timers.schedule(this, deadline);
                if (caller.get() == null) {
                    runtime.timers.cancel(this); // another thread has signalled before the timer existed
                }
            }
        }
    }

    @Override
    public void cancel() {
        if (take() != null) {
            turns.leave(this);
        }
    }

    @Override
    void onDue(long now) {
        String obstacle = turns.withdraw(this);
        if (obstacle != null && givesWay) {
            runtime.signalThreads.run(() -> {
                turns.warnOfSkip(obstacle);
                skip();
            });
        } else if (obstacle != null) {
            runtime.signalThreads.run(() ->
                    fail(new LockTimeoutException(source.request.name(), source.request.waitTime(), null, obstacle)));
        }
    }

    private @Nullable Caller take() {
        Caller taken = caller.getAndSet(null);
        runtime.timers.cancel(this);
        return taken;
    }

    /** Emits the lease on the delivery scheduler, or on this thread if there is none or it rejects the task. */
    void deliver() {
        Scheduler scheduler = runtime.options.deliveryScheduler().orElse(null);
        if (scheduler == null || ForeignCode.thrownBy(() -> scheduler.schedule(this::emit)) != null) {
            emit();
        }
    }

    private void emit() {
        Caller taken = take();
        if (taken == null) {
            return;
        }
        Throwable thrown = ForeignCode.thrownBy(() -> taken.actual.onNext(new NestedLease(taken.outer, this)));
        if (thrown == null) {
            ForeignCode.run("A subscriber threw from onComplete after it received a lease", taken.actual::onComplete);
        } else {
            turns.leave(this);
            ForeignCode.run(
                    "A subscriber threw from onError after its onNext had failed", () -> taken.actual.onError(thrown));
        }
    }

    void skip() {
        Caller taken = take();
        if (taken != null) {
            ForeignCode.run("A subscriber threw from onComplete after an empty tryAcquire", taken.actual::onComplete);
        }
    }

    void askStore() {
        fail(new Released(Duration.ofNanos(Math.max(1_000_000, deadline - runtime.clock.nanos()))));
    }

    void failBehindStream() {
        fail(new IllegalStateException("lock '" + source.request.name() + "' is held by a stream of this holder that is"
                + " more than " + MOST_READ_AHEAD + " elements ahead of its consumer; " + COLLECT_FIRST));
    }

    void fail(Throwable error) {
        Caller taken = take();
        if (taken != null) {
            ForeignCode.run(
                    "A subscriber threw from onError after a failed acquire", () -> taken.actual.onError(error));
        }
    }

    @Override
    public FencingToken token() {
        return turns.grant.token();
    }

    @Override
    public boolean isLockHeld() {
        return turns.grant.isValid();
    }

    @Override
    public @Nullable String refusal() {
        return turns.refusal(this);
    }

    @Override
    public @Nullable Runnable hold(@Nullable Thread owner) {
        return turns.hold(this, owner);
    }

    @Override
    public void noteCommit() {
        turns.noteCommit(this);
    }

    @Override
    public boolean followsWrite() {
        return followsWrite;
    }

    @Override
    public boolean followsCommitAfter(long moment) {
        return lastCommitBefore > moment;
    }

    @Override
    public void noteUnknown(Object operation, Throwable outcome) {
        turns.noteUnknown(operation, outcome);
    }

    @Override
    public void noteKnown(Object operation) {
        turns.noteKnown(operation);
    }

    @Override
    public void noteUnwatched(Object fence, @Nullable Thread owner) {
        turns.noteUnwatched(this, fence, owner);
    }

    @Override
    public boolean awaitsAdvance() {
        return turns.awaitsAdvance(this);
    }

    @Override
    public void noteAdvance(Object fence) {
        turns.noteAdvance(this, fence);
    }

    @Override
    public void keep() {
        isKept = true;
    }

    @Override
    public void noteWatched() {
        if (!isWatched) {
            turns.path(this).forEach(each -> each.isWatched = true);
        }
    }

    @Override
    public boolean lend() {
        if (isWatched) {
            isLent = true;
        }
        return isLent;
    }

    /** A kept turn ends only after the streams of its transaction, so their consumers wait for it too. */
    @Override
    public void noteEmission() {
        if (!hasEmitted) {
            hasEmitted = true;
            turns.path(this).stream().filter(each -> each.isKept).forEach(kept -> kept.hasEmitted = true);
        }
    }
}
