package io.reactivelock.internal;

import io.reactivelock.LeaseLoss;
import io.reactivelock.LeaseLostException;
import io.reactivelock.shared.internal.tokens.TurnLossCause;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Runs the nested calls on one held lock one at a time. Each re-entered lease has one scheduler. Parallel calls share
 * the lease's token, so the database cannot separate them. Each call gets a {@link Turn} instead. Calls can nest
 * further, so the turns form a tree, of which one path is running. A turn also waits for its level's
 * {@link WriteBarrier}. (A16)
 *
 * <pre>
 * event                           the running turn inside it  the waiters inside it
 * ------------------------------  --------------------------  -----------------------------------------
 * a turn is released              is lost                     move up, behind the waiters of that level
 * the same, if shared with tasks  takes its place             move up
 * the lease is released           is lost                     acquire the lock from the store
 * a turn or the lease is lost     is lost                     fail with that loss
 * </pre>
 *
 * <p>This object's monitor guards the whole tree. Subscribers are signalled outside it. Queued turns resume on a signal
 * thread, because a long queue of synchronous work would otherwise overflow the stack.
 */
final class TurnScheduler {
    private static final Logger LOG = Loggers.getLogger("io.reactivelock.LockClient");

    final NamedLease grant;

    // The remaining fields are guarded by this.
    final Level top = new Level();

    /** The errors of writes that may still commit, by operation. While one exists, turns fail instead of starting. */
    final Map<Object, Throwable> unknownOutcomes = new HashMap<>();

    private boolean hasEnded;
    private @Nullable LeaseLoss loss;

    /** The calls that are nested directly inside one lease or turn. */
    static final class Level {
        final WriteBarrier barrier = new WriteBarrier();
        private final Set<Turn> waiting = new LinkedHashSet<>();
        private @Nullable Turn running;

        /** The turn that started last, even if it has ended. */
        @Nullable
        Turn latest;

        /**
         * Whether a {@code tryAcquire} has queued behind a stream. Until the level is idle again, all further tries
         * queue too, because they may come from that stream's consumer.
         */
        private boolean servesConsumer;

        private boolean isFreeFor(Turn turn) {
            return running == null && barrier.hasOnlyWritesOf(turn.thread);
        }

        /** Returns whether a sibling runs, waits, or has a transaction open on its thread. */
        private boolean isBusy() {
            return running != null || !waiting.isEmpty() || !barrier.hasOnlyWritesOf(WriteBarrier.NO_THREAD);
        }
    }

    TurnScheduler(NamedLease grant) {
        this.grant = grant;
    }

    /**
     * Starts, queues or rejects a turn, and signals on the calling thread. Returns true in all three cases, and false
     * if the turn has already joined or been cancelled.
     */
    boolean join(Turn turn) {
        List<Runnable> signals = new ArrayList<>(1);
        synchronized (this) {
            if (turn.state != Turn.State.NEW) {
                return false;
            }
            turn.state = Turn.State.WAITING;
            place(turn, signals);
        }
        signals.forEach(Runnable::run);
        return true;
    }

    private void place(Turn turn, List<Runnable> signals) {
        while (turn.parent != null && turn.parent.hasEnded() && turn.parent.loss == null) {
            turn.parent = turn.parent.parent;
        }
        LeaseLoss outerLoss = turn.parent != null ? turn.parent.loss : loss;
        Level level = turn.level();
        Turn running = level.running;
        if (outerLoss != null) {
            reject(turn, signals, () -> turn.fail(new LeaseLostException(outerLoss)));
        } else if (hasEnded) {
            reject(turn, signals, turn::acquireFromStore);
        } else if (level.isFreeFor(turn)) {
            start(turn, level, signals);
        } else if (running != null && running.stream.hasEmitted()) {
            placeBehindStream(turn, running.stream, level, signals);
        } else if (turn.isSingleTry() && !level.servesConsumer && level.isBusy()) {
            reject(turn, signals, turn::skip);
        } else {
            if (turn.sharesBranchWith(running)) {
                turn.branch.clear(); // overlapping calls are parallel, even within one transaction
            }
            level.waiting.add(turn); // even tryAcquire waits for the writes of an ended turn
        }
    }

    /**
     * Queues a turn behind a running stream, but rejects the consumer of one that has overflowed. If the turn comes
     * from the stream's consumer, each would wait for the other, so the stream reads ahead of the demand. A parallel
     * call leaves the backpressure intact. (A22)
     */
    private void placeBehindStream(Turn turn, TurnStream stream, Level level, List<Runnable> signals) {
        turn.arrival = stream.arrive();
        if (stream.state == TurnStream.State.OVERFLOWED && turn.arrival.isConsumer()) {
            reject(turn, signals, turn::failBehindStream);
            return;
        }
        level.servesConsumer |= turn.isSingleTry();
        level.waiting.add(turn);
        if (turn.arrival.isConsumer()) {
            signals.add(stream.readAhead);
        }
    }

    private void start(Turn turn, Level level, List<Runnable> signals) {
        if (unknownOutcomes.isEmpty()) {
            level.running = turn;
            level.latest = turn;
            turn.state = Turn.State.RUNNING;
            turn.writes.onStart(level.barrier);
            signals.add(turn::deliver);
            return;
        }
        LeaseLoss unknown = lossOfTurn(
                "a write of an earlier nested call has an unknown outcome, and may still commit; release the outer"
                        + " lease, and acquire the lock again",
                unknownOutcomes.values().iterator().next());
        reject(turn, signals, () -> turn.fail(new LeaseLostException(unknown)));
    }

    private void startNext(Level level, List<Runnable> signals) {
        while (level.running == null && !level.barrier.blocksAllThreads()) {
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

    private static void reject(Turn turn, List<Runnable> signals, Runnable signal) {
        turn.state = Turn.State.ENDED;
        signals.add(signal);
    }

    /** Ends a turn whose wait time is over, unless it no longer waits. */
    void expire(Turn turn) {
        update(signals -> {
            if (turn.level().waiting.remove(turn)) {
                reject(turn, signals, timeoutSignal(turn, turn.level().running));
            }
        });
    }

    /**
     * Returns the signal for an expired waiter: a timeout error, or an empty result for a try behind a running turn
     * that is not known to wait for it.
     */
    private Runnable timeoutSignal(Turn turn, @Nullable Turn running) {
        if (running == null) {
            return () -> turn.timeOut("an earlier nested call of this holder has a write or a transaction that has not"
                    + " ended; commit or roll back before a nested call returns, and do not wait for a concurrent"
                    + " nested call inside its transaction");
        }
        String reason = running.stream.hasEmitted()
                ? "held by a stream of this holder, which comes from a nested call and has not ended; "
                        + TurnStream.COLLECT_FIRST
                : "held by another branch of this holder; nested calls run one at a time, so use concatMap or a longer"
                        + " waitTime, and check that no nested call waits for a parallel one";
        if (!turn.isSingleTry() || running.stream.waitsFor(turn.arrival)) {
            return () -> turn.timeOut(reason);
        }
        return () -> {
            // The try may come from the stream's consumer on another thread, so its work is not skipped silently.
            LOG.warn("A try has waited in vain, and skips its work. Lock '{}' is {}", grant.name(), reason);
            turn.skip();
        };
    }

    /**
     * Ends a turn that is released or cancelled, as in the table above. If it was running, the next waiter starts as
     * soon as the level is free.
     */
    void leave(Turn turn) {
        List<Runnable> signals = new ArrayList<>();
        synchronized (this) {
            Level level = turn.level();
            turn.state = Turn.State.ENDED;
            if (level.running != turn) {
                level.waiting.remove(turn);
                return;
            }
            Turn task = turn.writes.isShared() ? turn.children.running : null;
            level.running = task;
            if (task != null) {
                turn.children.running = null;
                task.parent = turn.parent;
                level.latest = task;
            }
            startNext(level, signals);
            close(turn.children, null, signals);
        }
        turn.lost.complete();
        dispatch(signals);
    }

    /** Removes a completed write from the barriers that it entered, and starts the turns that nothing else blocks. */
    void endWrite(List<Level> levels, Object owner) {
        update(signals -> {
            for (Level level : levels) {
                if (level.barrier.pending.computeIfPresent(owner, (key, n) -> n == 1 ? null : n - 1) == null) {
                    startNext(level, signals);
                }
            }
        });
    }

    /**
     * Ends all turns with their lease.
     *
     * @param leaseLoss the loss, or null after a release
     */
    void end(@Nullable LeaseLoss leaseLoss) {
        update(signals -> {
            hasEnded = true;
            loss = leaseLoss;
            close(top, leaseLoss, signals);
        });
    }

    /** Ends the calls inside a lease or turn that has ended, as in the table above. */
    private void close(Level level, @Nullable LeaseLoss outerLoss, List<Runnable> signals) {
        Turn running = level.running;
        level.running = null;
        if (running != null) {
            LeaseLoss own = outerLoss != null
                    ? outerLoss
                    : lossOfTurn(
                            "the outer lease was released while this nested call was running; make the outer work"
                                    + " wait for the calls that it starts",
                            null);
            running.loss = own;
            running.state = Turn.State.ENDED;
            signals.add(() -> running.lost.emit(own));
            close(running.children, own, signals);
        }
        List<Turn> waiters = List.copyOf(level.waiting);
        level.waiting.clear();
        waiters.forEach(waiter -> place(waiter, signals));
    }

    /** Creates a loss of a turn alone. Its reason is always {@code EXPIRED}; its cause tells what happened. */
    private LeaseLoss lossOfTurn(String advice, @Nullable Throwable cause) {
        return new LeaseLoss(
                grant.name(), grant.token(), LeaseLoss.Reason.EXPIRED, Duration.ZERO, new TurnLossCause(advice, cause));
    }

    /**
     * Marks a stream that cannot read further ahead, and fails its consumer's queued lock calls. Other waiters stay
     * queued, because they may be parallel branches.
     */
    void overflow(Turn turn) {
        update(signals -> {
            turn.stream.state = TurnStream.State.OVERFLOWED;
            Level level = turn.level();
            for (Turn waiter : List.copyOf(level.waiting)) {
                if (waiter.arrival.isConsumer() && level.running == turn) {
                    level.waiting.remove(waiter);
                    reject(waiter, signals, waiter::failBehindStream);
                }
            }
        });
    }

    /** Changes the tree under the monitor, and then sends the signals that the change has collected. */
    private void update(Consumer<List<Runnable>> change) {
        List<Runnable> signals = new ArrayList<>();
        synchronized (this) {
            change.accept(signals);
        }
        dispatch(signals);
    }

    private void dispatch(List<Runnable> signals) {
        signals.forEach(grant.lock.session.runtime.signalThreads::run);
    }
}
