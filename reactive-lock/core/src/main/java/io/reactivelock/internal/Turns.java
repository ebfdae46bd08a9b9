package io.reactivelock.internal;

import io.reactivelock.LeaseLoss;
import io.reactivelock.LeaseLostException;
import io.reactivelock.shared.internal.KnownTurns;
import io.reactivelock.shared.internal.TurnLossCause;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The re-entries into one lease. Parallel branches share its token, so no fence can separate them: they take turns. A
 * turn can be re-entered in the same way, so the turns form a tree, of which one path runs. (A16)
 *
 * <pre>
 * event                      the running turn below      the waiters below
 * -------------------------  --------------------------  -----------------------------------------
 * a turn is released         is lost                     move up, behind the waiters of that level
 * a lent turn is released    takes its place             move up
 * the lease is released      is lost                     ask the store for a grant of their own
 * a turn or lease is lost    is lost                     fail with that loss
 * </pre>
 *
 * <p>Between turns, this class does what the fence does between leases. (A19)
 *
 * <pre>
 * a write of a turn that    is admitted                         and then
 * ------------------------  ----------------------------------  ----------------------------------------------
 * runs                      always                              holds the next turn back until it is settled,
 * was released or cancelled until the next turn has started     and fails all later turns if its outcome
 * was lost                  never                               is unknown
 * </pre>
 *
 * <p>The monitor guards the whole tree. Signals run outside it, on a signal thread, because a long queue of synchronous
 * work would otherwise become a deep stack.
 */
final class Turns {
    private static final Logger LOG = Loggers.getLogger("io.reactivelock.LockClient");

    /** The owner of a write that holds back the turns of all threads. */
    private static final Object NO_THREAD = new Object();

    final NamedLease grant;

    // Guarded by this
    private final Level top = new Level();
    private final Map<Object, Throwable> unknownOutcomes = new HashMap<>();
    private boolean hasEnded;
    private @Nullable LeaseLoss loss;

    /** The re-entries of one lease or turn. */
    static final class Level {
        private final Set<Turn> waiting = new LinkedHashSet<>();

        /** The number of unsettled writes of each owner, in these turns and below them. */
        private final Map<Object, Integer> unsettled = new HashMap<>();

        /** The owner of each fence's last checked transaction whose end no guard sees. */
        private final Map<Object, Object> unwatched = new HashMap<>();

        // The events of these turns and of those below them
        private final LatestEvent commits = new LatestEvent();
        private final LatestEvent writes = new LatestEvent();

        private @Nullable Turn running;
        private @Nullable Turn latest;

        /** Whether a single try has waited for a stream. The consumer's further tries must not skip because of it. */
        private boolean servesConsumer;

        private boolean isFreeFor(Turn turn) {
            return running == null
                    && (unsettled.isEmpty() || (unsettled.size() == 1 && unsettled.containsKey(turn.thread)));
        }

        /** The open transaction of a thread is a branch that is still at work. */
        private boolean isOnlySettling() {
            return running == null && waiting.isEmpty() && unsettled.size() == 1 && unsettled.containsKey(NO_THREAD);
        }
    }

    /** Remembers the latest event, and the latest one of any other branch. Moments are positive and never decrease. */
    private static final class LatestEvent {
        private @Nullable Turn source;
        private long moment;
        private long momentOfOtherBranch;

        void record(Turn turn, long now) {
            momentOfOtherBranch = outsideBranchOf(turn);
            source = turn;
            moment = now;
        }

        /** Returns the moment of the latest event that may have been parallel to a turn's caller, or 0. (A20) */
        long outsideBranchOf(Turn turn) {
            return turn.sharesBranchWith(source) ? momentOfOtherBranch : moment;
        }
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
        Turn running = level.running;
        if (ofOuter != null) {
            refuse(turn, signals, () -> turn.fail(new LeaseLostException(ofOuter)));
        } else if (hasEnded) {
            refuse(turn, signals, turn::askStore);
        } else if (level.isFreeFor(turn)) {
            start(turn, level, signals);
        } else if (running != null && running.hasEmitted) {
            placeBehindStream(turn, running, level, signals);
        } else if (turn.isSingleTry() && !level.servesConsumer && !level.isOnlySettling()) {
            refuse(turn, signals, turn::skip);
        } else {
            if (turn.sharesBranchWith(running)) {
                turn.branch.clear(); // overlapping calls are parallel, even within one transaction
            }
            level.waiting.add(turn); // like an advance, even a single try waits for the writes of an ended turn
        }
    }

    /**
     * The request may come from the stream's consumer, and then each would wait for the other. A parallel branch must
     * not make the stream work without demand, so only a request from within an emission does that. (A22)
     */
    private void placeBehindStream(Turn turn, Turn stream, Level level, List<Runnable> signals) {
        turn.isConsumer = stream.emitter == Thread.currentThread();
        turn.emittedAtArrival = stream.emitted.get();
        if (stream.isFull && turn.isConsumer) {
            refuse(turn, signals, turn::failBehindStream);
            return;
        }
        level.servesConsumer |= turn.isSingleTry();
        level.waiting.add(turn);
        if (turn.isConsumer) {
            signals.add(stream.readAhead);
        }
    }

    private void start(Turn turn, Level level, List<Runnable> signals) {
        if (unknownOutcomes.isEmpty()) {
            level.running = turn;
            level.latest = turn;
            Turn parent = turn.parent;
            turn.lastCommitBefore =
                    Math.max(level.commits.outsideBranchOf(turn), parent == null ? 0 : parent.lastCommitBefore);
            turn.followsWrite = level.writes.outsideBranchOf(turn) > 0 || (parent != null && parent.followsWrite);
            signals.add(turn::deliver);
            return;
        }
        LeaseLoss unknown = lossOfTurn(
                "a write of an earlier re-entry has an unknown outcome, and may still commit; release the outer lease,"
                        + " and acquire the lock again",
                unknownOutcomes.values().iterator().next());
        refuse(turn, signals, () -> turn.fail(new LeaseLostException(unknown)));
    }

    private void startNext(Level level, List<Runnable> signals) {
        while (level.running == null && !level.unsettled.containsKey(NO_THREAD)) {
            Turn next =
                    level.waiting.stream().filter(level::isFreeFor).findFirst().orElse(null);
            if (next == null) {
                level.servesConsumer &= !level.waiting.isEmpty();
                return;
            }
            level.waiting.remove(next);
            start(next, level, signals);
        }
    }

    private static void refuse(Turn turn, List<Runnable> signals, Runnable signal) {
        turn.hasEnded = true;
        signals.add(signal);
    }

    private Level levelOf(Turn turn) {
        return turn.parent == null ? top : turn.parent.inner;
    }

    /** Removes a waiter whose time is over, and returns what it has waited for, or null if it no longer waits. */
    synchronized @Nullable String withdraw(Turn turn) {
        Level level = levelOf(turn);
        if (!level.waiting.remove(turn)) {
            return null;
        }
        turn.hasEnded = true;
        if (level.running == null) {
            return "an earlier re-entry of this holder has a write or a transaction that has not ended; commit or roll"
                    + " back before a re-entry returns, and do not wait for another branch inside its transaction";
        }
        turn.givesWay = turn.isSingleTry() && !turn.isConsumer && !level.running.hasStalledFor(turn);
        return level.running.hasEmitted
                ? "held by a stream of this holder, which has re-entered it and has not ended; " + Turn.COLLECT_FIRST
                : "held by another branch of this holder; nested calls run one at a time, so use concatMap or a longer"
                        + " waitTime, and check that no nested call waits for a parallel one";
    }

    /** Ends a turn that is released or cancelled, and gives the next waiter its turn. */
    void leave(Turn turn) {
        List<Runnable> signals = new ArrayList<>();
        synchronized (this) {
            if (turn.hasEnded || withdraw(turn) != null) {
                return;
            }
            turn.hasEnded = true;
            Level level = levelOf(turn);
            if (level.running == turn) {
                level.running = null;
                Turn guest = turn.isLent ? turn.inner.running : null;
                if (guest != null) {
                    turn.inner.running = null;
                    guest.parent = turn.parent;
                    level.running = guest;
                    level.latest = guest;
                }
                startNext(level, signals);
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
            LeaseLoss own = ofOuter != null
                    ? ofOuter
                    : lossOfTurn(
                            "the outer lease was released while this re-entry was running; let the outer work wait for"
                                    + " the calls that it starts",
                            null);
            running.loss = own;
            running.hasEnded = true;
            signals.add(() -> running.lost.emit(own));
            close(running.inner, own, signals);
        }
        List<Turn> waiters = List.copyOf(level.waiting);
        level.waiting.clear();
        waiters.forEach(waiter -> place(waiter, signals));
    }

    private LeaseLoss lossOfTurn(String advice, @Nullable Throwable cause) {
        return new LeaseLoss(
                grant.name(), grant.token(), LeaseLoss.Reason.EXPIRED, Duration.ZERO, new TurnLossCause(advice, cause));
    }

    /** Fails the consumer of a stream that cannot read further ahead. Other waiters may be parallel branches. */
    void overflow(Turn stream) {
        List<Runnable> signals = new ArrayList<>();
        synchronized (this) {
            stream.isFull = true;
            Level level = levelOf(stream);
            for (Turn waiter : List.copyOf(level.waiting)) {
                if (waiter.isConsumer && level.running == stream) {
                    level.waiting.remove(waiter);
                    refuse(waiter, signals, waiter::failBehindStream);
                }
            }
        }
        run(signals);
    }

    /** The try may have come from a stream's consumer on another thread, whose work must not vanish without a sign. */
    void warnOfSkip(String obstacle) {
        LOG.warn("A try has waited in vain, and skips its work. Lock '{}' is {}", grant.name(), obstacle);
    }

    private void run(List<Runnable> signals) {
        signals.forEach(grant.lock.session.runtime.signalThreads::run);
    }

    // The calls of guards, which TurnState describes

    /** Returns a turn and the turns around it, the innermost first. */
    synchronized List<Turn> path(Turn turn) {
        List<Turn> path = new ArrayList<>(2);
        for (Turn each = turn; each != null; each = each.parent) {
            path.add(each);
        }
        return path;
    }

    synchronized @Nullable String refusal(Turn turn) {
        for (Turn each = turn; each != null; each = each.parent) {
            if (each.loss != null) {
                return "the nested call that makes this write has lost its lease";
            }
            if (levelOf(each).latest != each) {
                return "the re-entry that makes this write has ended, and a later one has started; let a re-entry wait"
                        + " for its writes, or let the late code take the lock itself";
            }
        }
        return null;
    }

    synchronized @Nullable Runnable hold(Turn turn, @Nullable Thread thread) {
        if (refusal(turn) != null) {
            return null;
        }
        Object owner = Objects.requireNonNullElse(thread, NO_THREAD);
        List<Level> levels = path(turn).stream().map(this::levelOf).toList();
        for (Level level : levels) {
            level.unsettled.merge(owner, 1, Integer::sum);
            level.writes.record(turn, 1); // only the existence of a write matters
        }
        return () -> settle(levels, owner);
    }

    private void settle(List<Level> levels, Object owner) {
        List<Runnable> signals = new ArrayList<>();
        synchronized (this) {
            for (Level level : levels) {
                if (level.unsettled.computeIfPresent(owner, (same, count) -> count == 1 ? null : count - 1) == null) {
                    startNext(level, signals);
                }
            }
        }
        run(signals);
    }

    synchronized void noteCommit(Turn turn) {
        long now = KnownTurns.nextMoment();
        path(turn).forEach(each -> levelOf(each).commits.record(turn, now));
    }

    synchronized void noteUnknown(Object operation, Throwable outcome) {
        unknownOutcomes.put(operation, outcome);
    }

    synchronized void noteKnown(Object operation) {
        unknownOutcomes.remove(operation);
    }

    /** A kept turn ends after its transaction, and an advance inside it would wait for that same transaction. */
    synchronized void noteUnwatched(Turn turn, Object fence, @Nullable Thread thread) {
        for (Turn each : path(turn)) {
            each.hasMetFence = true;
            if (each.parent == null || !each.parent.isKept) {
                levelOf(each).unwatched.put(fence, Objects.requireNonNullElse(thread, NO_THREAD));
            }
        }
    }

    synchronized boolean awaitsAdvance(Turn turn) {
        return beforeFence(turn).stream()
                .flatMap(each -> levelOf(each).unwatched.values().stream())
                .anyMatch(owner -> owner != turn.thread);
    }

    synchronized void noteAdvance(Turn turn, Object fence) {
        for (Turn each : beforeFence(turn)) {
            Level level = levelOf(each);
            each.hasMetFence = true;
            if (level.running == each) {
                level.unwatched.remove(fence);
            }
        }
    }

    /** Returns a turn, and the turns around it that have no guard, and so have not waited for earlier checks. */
    private List<Turn> beforeFence(Turn turn) {
        return path(turn).stream()
                .filter(each -> each == turn || !each.hasMetFence)
                .toList();
    }
}
