package io.reactivelock.blocking.internal;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LeaseLostException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.shared.internal.KnownTurns;
import io.reactivelock.shared.internal.TokenFloors;
import io.reactivelock.shared.internal.TurnState;
import java.lang.ref.WeakReference;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;

/** A lease under which threads work, and the outcomes that a guard has seen for their writes. Thread-safe. */
public final class BoundLease {
    /** The depth of a lease that ends with a call of {@code HeldLock.run}, whose frame shows the depth later. */
    static final int SCOPED = -1;

    /** The {@linkplain Callers#depth depth} of the task that has bound this lease. */
    final int depth;

    /** The holder's thread, and those that run its propagated tasks. */
    final Set<ThreadLeases> threads = ConcurrentHashMap.newKeySet();

    private final Lease lease;
    private final Predicate<Object> isFencedBy;
    private final boolean interrupts;
    final ThreadLeases owner;
    private final Disposable.Swap watch = Disposables.swap();

    private volatile boolean hasLossSignal;
    private volatile boolean hasEnded;
    private volatile boolean hasEndedInTime;
    private volatile boolean hasCommitted;
    private volatile boolean wasDisturbed;
    private volatile @Nullable FencingGuardException unknown;

    private BoundLease(Lease lease, Predicate<Object> isFencedBy, boolean interrupts, int depth) {
        this.depth = depth;
        this.lease = lease;
        this.isFencedBy = isFencedBy;
        this.interrupts = interrupts;
        this.owner = ThreadLeases.open();
    }

    /**
     * Binds a lease to the current thread.
     *
     * @param isFencedBy tests the key of a guard's fence
     * @param isScoped whether {@code HeldLock.run} follows at once, which spares a fork-join worker a look at its stack
     */
    public static BoundLease of(Lease lease, Predicate<Object> isFencedBy, boolean interrupts, boolean isScoped) {
        BoundLease bound = new BoundLease(lease, isFencedBy, interrupts, isScoped ? SCOPED : Callers.depth());
        bound.owner.add(bound);
        // The engine keeps its subscribers, and an abandoned lease must stop its renewals. (C9)
        WeakReference<BoundLease> weakly = new WeakReference<>(bound);
        bound.watch.update(
                lease.lost().subscribe(loss -> Optional.ofNullable(weakly.get()).ifPresent(BoundLease::onLoss)));
        return bound;
    }

    private void onLoss() {
        hasLossSignal = true;
        threads.forEach(thread -> thread.onLoss(this));
    }

    /** Takes the lease from its holder's thread, and returns false if that has happened before. */
    public synchronized boolean end() {
        if (hasEnded) {
            return false;
        }
        hasEndedInTime = lease.isValid();
        hasEnded = true;
        watch.dispose();
        owner.remove(this);
        return true;
    }

    public Lease lease() {
        return lease;
    }

    boolean isFencedBy(Object fence) {
        return isFencedBy.test(fence);
    }

    boolean wantsInterrupt() {
        return interrupts && hasLossSignal && !hasEnded;
    }

    /**
     * Tells whether a new transaction may begin under this lease. A task can outlast the re-entry that has started it,
     * and then goes on under the outer lease. Its turn decides whether it may still write. (A19)
     */
    public boolean isHeld() {
        if (!hasEnded) {
            return lease.isValid();
        }
        TurnState turn = hasEndedInTime && lease.isReentry() ? KnownTurns.of(lease.token()) : null;
        return turn != null && turn.isLockHeld();
    }

    /** Tells whether the lease has ended before its holder was done. */
    public boolean isLost() {
        return !lease.isValid() && !hasEndedInTime;
    }

    /** Notes that a guard has accepted the commit of a write. */
    public void committed() {
        hasCommitted = true;
    }

    /** Notes that the loss has stopped a step of the work. */
    public void disturbed() {
        wasDisturbed = true;
    }

    /** Notes a commit without a reply. */
    public void maybeCommitted(FencingGuardException outcome) {
        unknown = outcome;
    }

    /** Notes a fence above this lease's token. If the lease is valid, its store is behind the fences. (D4) */
    public void rejectedBy(long highest) {
        if (lease.isValid()) {
            TokenFloors.refusedAmongOthers(lease.token(), highest);
        }
    }

    /** Tells whether the work has committed a fenced write, and a loss has stopped none of its steps. */
    public boolean isSafelyDone() {
        return hasCommitted && !wasDisturbed && unknown == null;
    }

    /** Returns the error for a loss, or null without one. An unknown outcome outranks the loss. */
    public @Nullable RuntimeException loss() {
        Optional<LeaseLoss> loss = isLost() ? BlockingCalls.awaitUninterruptibly(lease.lost()) : Optional.empty();
        FencingGuardException outcome = unknown;
        return loss.map(how -> outcome == null ? new LeaseLostException(how) : outcome)
                .orElse(null);
    }
}
