package io.reactivelock.redis;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.lettuce.core.cluster.SlotHash;
import io.reactivelock.Holder;
import io.reactivelock.redis.RenewalNotices.Notice;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Limits the checks of a client's waiters in a Cluster, where one call cannot check several locks. (F12)
 *
 * <p>In a client with many waiters, the first waiter of each queue is <em>quiet</em>: it stretches its check interval,
 * and does not ask at the end of the lease that it found. This class wakes it instead:
 *
 * <pre>
 * event                                         | noticed by
 * ----------------------------------------------+-----------------------------------------------------------
 * the lease ends                                | the timer; the holder's {@link RenewalNotices} move that end
 * the holder shortens the lease                 | its renewal
 * the node fails, or its messages do not arrive | {@link NodeHeartbeats}
 * </pre>
 *
 * <p>Waiters further back keep their interval. Their checks pass the lock on if the first waiter has died, so Redis
 * needs no sign of life from a quiet waiter: a queue has only one, which costs the others one claim time.
 */
final class ClusterWaiters {
    /** The number of checks per interval that all quiet waiters share. A client with fewer waiters has no quiet one. */
    private static final int CHECKS_PER_INTERVAL = 32;

    private static final int MAX_STRETCH = 400;
    private static final Duration LONGEST_TICK = Duration.ofSeconds(1);

    private final Map<Holder, Waiter> waiters = new ConcurrentHashMap<>();
    private final AtomicInteger pendingAttempts = new AtomicInteger();
    private final ScriptBackend locks;
    private final NodeHeartbeats heartbeats;
    private final LocalTurns turns;
    private final Scheduler timer;
    private final Alarm alarm;

    /** The check interval of the latest queued attempt. */
    private volatile Duration interval = LONGEST_TICK;

    /** A queued waiter, as of its last reply. Times without a unit are nanoseconds of the timer. */
    private static final class Waiter {
        final String key;
        final int slot;
        final long repliedAt;
        final Duration serverTime;

        /** The waiter would have asked again by this time. An entry stays behind if a hand-off overtakes the reply. */
        final long forgetAt;

        volatile long leaseEnd;
        volatile boolean quiet;

        Waiter(String key, long now, Duration serverTime, Duration checkAfter) {
            this.key = key;
            this.slot = SlotHash.getSlot(key);
            this.repliedAt = now;
            this.serverTime = serverTime;
            this.forgetAt = now + 2 * NANOSECONDS.convert(checkAfter);
        }

        boolean isOverdue(long now) {
            return now - forgetAt > 0;
        }
    }

    ClusterWaiters(ScriptBackend locks, NodeHeartbeats heartbeats, LocalTurns turns, Scheduler timer) {
        this.locks = locks;
        this.heartbeats = heartbeats;
        this.turns = turns;
        this.timer = timer;
        this.alarm = new Alarm(timer, this::tick);
    }

    Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        return Mono.defer(() -> {
            int stretch = stretch(pendingAttempts.getAndIncrement());
            return locks.attempt(command, checkInterval, stretch)
                    .map(reply -> onReply(command, checkInterval, stretch, reply))
                    .doFinally(end -> pendingAttempts.decrementAndGet());
        });
    }

    /** Counts pending attempts too, or a burst of new waiters would get short intervals and return together. */
    private int stretch(int pending) {
        int queued = waiters.size();
        return queued >= CHECKS_PER_INTERVAL && turns.hasListener()
                ? Math.min(1 + (queued + pending) / CHECKS_PER_INTERVAL, MAX_STRETCH)
                : 1;
    }

    private AttemptResult onReply(AcquireCommand command, Duration checkInterval, int stretch, AttemptResult reply) {
        if (reply instanceof Queued queued) {
            return onQueued(command, checkInterval, stretch, queued);
        }
        forget(command.holder());
        return reply;
    }

    /** Returns the reply for the client, which would ask again after any remaining time that it is told. */
    private Queued onQueued(AcquireCommand command, Duration checkInterval, int stretch, Queued reply) {
        Duration remaining = requireNonNull(reply.remaining());
        Duration serverTime = requireNonNull(reply.serverTime());
        long now = timer.now(NANOSECONDS);
        boolean quiet = stretch > 1
                && reply.checkAfter().compareTo(checkInterval.multipliedBy(stretch)) >= 0
                && remaining.compareTo(checkInterval.multipliedBy(2)) > 0;
        Waiter waiter = new Waiter(locks.batcher.keys.of(command.name()), now, serverTime, reply.checkAfter());
        waiter.leaseEnd = now + remaining.toNanos();
        waiter.quiet = quiet;
        waiters.put(command.holder(), waiter);
        interval = checkInterval;
        setAlarm();
        if (!quiet) {
            return reply;
        }
        return turns.hasListener()
                ? new Queued(null, reply.checkAfter(), serverTime)
                : new Queued(remaining, checkInterval, serverTime);
    }

    void forget(Holder holder) {
        waiters.remove(holder);
    }

    void onSignal(WaitSignal signal) {
        if (signal instanceof WaitSignal.HandOff handOff) {
            forget(handOff.holder());
        }
    }

    /** Handles a message for this class. Returns false for any other. */
    boolean onMessage(String message) {
        if (message.startsWith(NodeHeartbeats.MARK)) {
            heartbeats.onEcho(message);
        } else if (message.startsWith(RenewalNotices.MARK)) {
            RenewalNotices.parse(message).forEach(this::onRenewed);
        } else {
            return false;
        }
        return true;
    }

    /**
     * Dates the renewal by the server's clock, because the holder may have paused before it sent the notice. After a
     * slot has moved, two clocks are compared, so the lease ends at most a lease time from now.
     */
    private void onRenewed(Notice notice) {
        Waiter waiter = waiters.get(notice.waiter());
        if (waiter != null && notice.serverTime().compareTo(waiter.serverTime) > 0) {
            long sinceReply = notice.serverTime().minus(waiter.serverTime).toNanos();
            long renewedAt = waiter.repliedAt + Math.min(sinceReply, timer.now(NANOSECONDS) - waiter.repliedAt);
            waiter.leaseEnd = renewedAt + notice.leaseTime().toNanos();
        }
    }

    /** Two heartbeats fit into a check interval, so a silent node is noticed within that time. */
    private void setAlarm() {
        Duration half = interval.dividedBy(2);
        alarm.set(half.compareTo(LONGEST_TICK) < 0 ? half : LONGEST_TICK);
    }

    /** Wakes a waiter one interval before the lease ends. Its attempt then learns the exact end. (F2) */
    private void tick() {
        long now = timer.now(NANOSECONDS);
        long soon = now + interval.toNanos();
        waiters.values().removeIf(waiter -> !waiter.quiet && waiter.isOverdue(now));
        if (!waiters.isEmpty()) {
            setAlarm();
            sendHeartbeats();
            wake(waiter -> soon - waiter.leaseEnd > 0 || waiter.isOverdue(now));
        }
    }

    private void sendHeartbeats() {
        Map<String, String> keyOfNode = new HashMap<>();
        for (Waiter waiter : waiters.values()) {
            if (waiter.quiet) {
                keyOfNode.putIfAbsent(heartbeats.nodeOf(waiter.slot), waiter.key);
            }
        }
        keyOfNode.forEach((node, key) -> heartbeats.send(node, key, interval, () -> wakeAllOn(node, key)));
    }

    /** After a failover the slots belong to another node than the one that missed the heartbeat. */
    private void wakeAllOn(String node, String key) {
        String successor = heartbeats.nodeOf(SlotHash.getSlot(key));
        wake(waiter -> {
            String current = heartbeats.nodeOf(waiter.slot);
            return current.equals(node) || current.equals(successor);
        });
    }

    private void wake(Predicate<Waiter> isDue) {
        waiters.forEach((holder, waiter) -> {
            if (waiter.quiet && isDue.test(waiter)) {
                waiter.quiet = false;
                turns.add(holder);
            }
        });
        turns.emit();
    }
}
