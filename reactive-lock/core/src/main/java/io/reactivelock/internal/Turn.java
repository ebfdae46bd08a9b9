package io.reactivelock.internal;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.shared.internal.tokens.KnownTurns;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Operators;
import reactor.core.scheduler.Scheduler;

/**
 * A nested call's exclusive use of a lock that its caller already holds. A turn is first the subscription of the nested
 * acquire, which waits until its deadline, and then the state behind the {@link NestedLease} that it emits.
 * {@link TurnScheduler} runs parallel nested calls one at a time, because they share a token and the database cannot
 * tell them apart. Thread-safe.
 *
 * <p>A turn drops its subscriber and the outer lease when it signals, so that an abandoned lease can still be garbage
 * collected, which stops its renewals. (C9)
 */
final class Turn extends TimerEntry implements Subscription {
    enum State {
        /** The subscriber has not requested the lease yet. */
        NEW,
        /** Queued behind another turn, or behind its pending writes. */
        WAITING,
        RUNNING,
        /** Released, cancelled, rejected, timed out, or lost with a {@link Turn#loss}. */
        ENDED
    }

    final TurnScheduler scheduler;
    final TurnWrites writes = new TurnWrites(this);
    final TurnStream stream = new TurnStream();
    final EndSignal<LeaseLoss> lost = new EndSignal<>();

    /** The thread that subscribed. */
    final Thread thread = Thread.currentThread();

    /**
     * The caller's {@linkplain KnownTurns#inBranch branch}, if known. It is weak, because it can refer to the lease.
     * The scheduler clears it on finding that this call overlaps another of the same branch.
     */
    final WeakReference<@Nullable Object> branch;

    // The next five fields change under the scheduler's monitor.
    volatile State state = State.NEW;

    /** The calls that are nested inside this one. */
    final TurnScheduler.Level children = new TurnScheduler.Level();

    /** The enclosing turn, or null directly inside the outer lease. It can change when that turn is released. */
    @Nullable
    Turn parent;

    @Nullable
    LeaseLoss loss;

    TurnStream.Arrival arrival = TurnStream.Arrival.BEFORE_ANY_ELEMENT;

    private final MonoAcquire source;
    private final ClientRuntime runtime;
    private final long deadline;

    /** Cleared by the first signal or cancellation, so that only one of them takes effect. (G2) */
    private final AtomicReference<@Nullable Caller> caller;

    private record Caller(CoreSubscriber<? super Lease> actual, Lease outer) {}

    /** Tells {@link Reentries} that the outer lease was released first. It never reaches the application. */
    static final class Released extends RuntimeException {
        private static final long serialVersionUID = 1L;

        final Duration waitLeft;

        Released(Duration waitLeft) {
            super("the outer lease was released", null, false, false);
            this.waitLeft = waitLeft;
        }
    }

    Turn(TurnScheduler scheduler, MonoAcquire source, Lease outer, CoreSubscriber<? super Lease> actual) {
        this.scheduler = scheduler;
        this.source = source;
        this.branch = new WeakReference<>(KnownTurns.branchOf(actual.currentContext()));
        this.runtime = source.session.runtime;
        this.parent = outer instanceof NestedLease nested ? nested.turn : null;
        this.deadline = runtime.clock.nanos() + source.request.waitTime().toNanos();
        this.caller = new AtomicReference<>(new Caller(actual, outer));
    }

    /** Returns whether both turns have the same branch. An unknown branch matches none. */
    boolean sharesBranchWith(@Nullable Turn other) {
        Object own = branch.get();
        return own != null && other != null && other.branch.refersTo(own);
    }

    /** Returns whether the call is a {@code tryAcquire}, which can still wait behind a stream or a pending write. */
    boolean isSingleTry() {
        return source.singleTry;
    }

    /** Returns the queue of this turn and its siblings. Requires the scheduler's monitor. */
    TurnScheduler.Level level() {
        return parent == null ? scheduler.top : parent.children;
    }

    /** Returns this turn and the enclosing ones, the innermost first. Requires the scheduler's monitor. */
    Stream<Turn> path() {
        return Stream.iterate(this, Objects::nonNull, each -> each.parent);
    }

    boolean hasEnded() {
        return state == State.ENDED;
    }

    @Override
    public void request(long n) {
        if (Operators.validate(n) && scheduler.join(this) && caller.get() != null) {
            runtime.timers.schedule(this, deadline);
            if (caller.get() == null) {
                runtime.timers.cancel(this); // another thread has signalled before the timer existed
            }
        }
    }

    @Override
    public void cancel() {
        if (claimCaller() != null) {
            scheduler.leave(this);
        }
    }

    @Override
    void onDue(long now) {
        scheduler.expire(this);
    }

    void timeOut(String reason) {
        fail(new LockTimeoutException(source.request.name(), source.request.waitTime(), null, reason));
    }

    /** Takes the caller and cancels the timeout. Returns null if a signal or cancellation has already taken it. */
    private @Nullable Caller claimCaller() {
        Caller taken = caller.getAndSet(null);
        runtime.timers.cancel(this);
        return taken;
    }

    /** Emits the lease on the delivery scheduler, or on this thread if there is none or it rejects the task. */
    void deliver() {
        Scheduler delivery = runtime.options.deliveryScheduler().orElse(null);
        if (delivery == null || ForeignCode.thrownBy(() -> delivery.schedule(this::emit)) != null) {
            emit();
        }
    }

    private void emit() {
        Caller taken = claimCaller();
        if (taken == null) {
            return;
        }
        Throwable thrown = ForeignCode.thrownBy(() -> taken.actual.onNext(new NestedLease(taken.outer, this)));
        if (thrown == null) {
            ForeignCode.run("A subscriber threw from onComplete after it received a lease", taken.actual::onComplete);
        } else {
            scheduler.leave(this);
            ForeignCode.run(
                    "A subscriber threw from onError after its onNext had failed", () -> taken.actual.onError(thrown));
        }
    }

    /** Completes a {@code tryAcquire} without a lease. */
    void skip() {
        Caller taken = claimCaller();
        if (taken != null) {
            ForeignCode.run("A subscriber threw from onComplete after an empty tryAcquire", taken.actual::onComplete);
        }
    }

    /** Makes {@link Reentries} acquire the lock from the store, within the remaining wait time (at least 1 ms). */
    void acquireFromStore() {
        fail(new Released(Duration.ofNanos(Math.max(1_000_000, deadline - runtime.clock.nanos()))));
    }

    void failBehindStream() {
        fail(new IllegalStateException(
                "lock '" + source.request.name() + "' is held by a stream of this holder that is" + " more than "
                        + TurnStream.MAX_READ_AHEAD + " elements ahead of its consumer; " + TurnStream.COLLECT_FIRST));
    }

    void fail(Throwable error) {
        Caller taken = claimCaller();
        if (taken != null) {
            ForeignCode.run(
                    "A subscriber threw from onError after a failed acquire", () -> taken.actual.onError(error));
        }
    }
}
