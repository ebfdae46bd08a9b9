package io.reactivelock.internal;

import io.reactivelock.LeaseLoss;
import io.reactivelock.LeaseLostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The re-entries into one lease. Parallel branches share its token, so no fence can separate them: they take turns. A
 * turn can be re-entered in the same way, so the turns form a tree, of which one path runs. (A16)
 *
 * <pre>
 * event                      the running turn below      the waiters below
 * -------------------------  --------------------------  -----------------------------------------
 * a turn is released         is lost                     move up, behind the waiters of that level
 * the lease is released      is lost                     ask the store for a grant of their own
 * a turn or lease is lost    is lost                     fail with that loss
 * </pre>
 *
 * <p>The monitor guards the whole tree. Signals run outside it, on a signal thread, because a long queue of synchronous
 * work would otherwise become a deep stack.
 */
final class Turns {
    final NamedLease grant;

    // Guarded by this
    private final Level top = new Level();
    private boolean hasEnded;
    private @Nullable LeaseLoss loss;

    /** The re-entries of one lease or turn. */
    static final class Level {
        private final Set<Turn> waiting = new LinkedHashSet<>();
        private @Nullable Turn running;
    }

    Turns(NamedLease grant) {
        this.grant = grant;
    }

    /** Signals on the caller's thread if the outcome is known at once. */
    void join(Turn turn) {
        List<Runnable> signals = new ArrayList<>(1);
        synchronized (this) {
            if (!turn.hasEnded) {
                place(turn, signals);
            }
        }
        signals.forEach(Runnable::run);
    }

    private void place(Turn turn, List<Runnable> signals) {
        while (turn.parent != null && turn.parent.hasEnded && turn.parent.loss == null) {
            turn.parent = turn.parent.parent;
        }
        LeaseLoss ofOuter = turn.parent != null ? turn.parent.loss : loss;
        Level level = levelOf(turn);
        if (ofOuter != null) {
            refuse(turn, signals, () -> turn.fail(new LeaseLostException(ofOuter)));
        } else if (hasEnded) {
            refuse(turn, signals, turn::askStore);
        } else if (level.running == null) {
            level.running = turn;
            signals.add(turn::deliver);
        } else if (turn.isSingleTry()) {
            refuse(turn, signals, turn::skip);
        } else {
            level.waiting.add(turn);
        }
    }

    private static void refuse(Turn turn, List<Runnable> signals, Runnable signal) {
        turn.hasEnded = true;
        signals.add(signal);
    }

    private Level levelOf(Turn turn) {
        return turn.parent == null ? top : turn.parent.inner;
    }

    /** Removes a waiter whose time is over, and returns false if it no longer waits. */
    synchronized boolean withdraw(Turn turn) {
        boolean wasWaiting = levelOf(turn).waiting.remove(turn);
        turn.hasEnded |= wasWaiting;
        return wasWaiting;
    }

    /** Ends a turn that is released or cancelled, and gives the next waiter its turn. */
    void leave(Turn turn) {
        List<Runnable> signals = new ArrayList<>();
        synchronized (this) {
            if (turn.hasEnded || withdraw(turn)) {
                return;
            }
            turn.hasEnded = true;
            Level level = levelOf(turn);
            if (level.running == turn) {
                level.running = null;
                level.waiting.stream().findFirst().ifPresent(next -> {
                    level.waiting.remove(next);
                    place(next, signals);
                });
                close(turn.inner, null, signals);
            }
        }
        turn.lost.complete();
        run(signals);
    }

    /**
     * Ends all turns with their lease.
     *
     * @param ofLease the loss, or null after a release
     */
    void end(@Nullable LeaseLoss ofLease) {
        List<Runnable> signals = new ArrayList<>();
        synchronized (this) {
            hasEnded = true;
            loss = ofLease;
            close(top, ofLease, signals);
        }
        run(signals);
    }

    private void close(Level level, @Nullable LeaseLoss ofOuter, List<Runnable> signals) {
        Turn running = level.running;
        level.running = null;
        if (running != null) {
            LeaseLoss own = ofOuter != null ? ofOuter : outlived();
            running.loss = own;
            running.hasEnded = true;
            signals.add(() -> running.lost.emit(own));
            close(running.inner, own, signals);
        }
        List<Turn> waiters = List.copyOf(level.waiting);
        level.waiting.clear();
        waiters.forEach(waiter -> place(waiter, signals));
    }

    /** A further reason would break each exhaustive switch of an application, so the cause has the details. */
    private LeaseLoss outlived() {
        return new LeaseLoss(
                grant.name(),
                grant.token(),
                LeaseLoss.Reason.EXPIRED,
                Duration.ZERO,
                new IllegalStateException("the outer lease was released while this re-entry was running; let the outer"
                        + " work wait for the calls that it starts"));
    }

    private void run(List<Runnable> signals) {
        signals.forEach(grant.lock.session.runtime.signalThreads::run);
    }
}
