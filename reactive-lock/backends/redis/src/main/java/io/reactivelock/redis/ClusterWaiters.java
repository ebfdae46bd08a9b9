package io.reactivelock.redis;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.lettuce.core.cluster.SlotHash;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Limits the checks of a client's waiters in a Cluster, where one call cannot check several locks. (F12)
 *
 * <p>In a client with many waiters, the first waiter of each queue is <em>quiet</em>: it stretches its check interval,
 * but still asks at the end of the lease that it found. A renewal that shortens that lease wakes it. So does this class
 * if {@link NodeHeartbeats} finds that the node has failed, or that its messages do not arrive.
 *
 * <p>Waiters further back keep their interval. Their checks pass the lock on if the first waiter has died, so Redis
 * needs no sign of life from a quiet waiter: a queue has only one, which costs the others one claim time.
 */
final class ClusterWaiters {
    /** The number of checks per interval that all quiet waiters share. A client with fewer waiters has no quiet one. */
    private static final int CHECKS_PER_INTERVAL = 32;

    private static final int MAX_STRETCH = 400;
    private static final Duration LONGEST_TICK = Duration.ofSeconds(1);

    /** Starts the notices that a holder of release 2027-01-09 sends after its renewals. */
    private static final String RENEWAL_NOTICE = "+";

    private final Map<Holder, Waiter> waiters = new ConcurrentHashMap<>();
    private final AtomicInteger pendingAttempts = new AtomicInteger();
    private final ScriptBackend locks;
    private final NodeHeartbeats heartbeats;
    private final LocalTurns turns;
    private final Scheduler timer;
    private final Alarm alarm;

    /** The check interval of the latest queued attempt. */
    private volatile Duration interval = LONGEST_TICK;

    /** A queued waiter, as of its last reply. */
    private static final class Waiter {
        final String key;
        final int slot;

        /**
         * The waiter would have asked again by this time of the timer, in nanoseconds. An entry stays behind if a
         * hand-off overtakes the reply.
         */
        final long forgetAt;

        volatile boolean quiet;

        Waiter(String key, long forgetAt, boolean quiet) {
            this.key = key;
            this.slot = SlotHash.getSlot(key);
            this.forgetAt = forgetAt;
            this.quiet = quiet;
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

    /** Returns the reply for the client. A waiter keeps its usual interval if nothing could wake it. */
    private Queued onQueued(AcquireCommand command, Duration checkInterval, int stretch, Queued reply) {
        boolean quiet = stretch > 1 && reply.checkAfter().compareTo(checkInterval.multipliedBy(stretch)) >= 0;
        long forgetAt = timer.now(NANOSECONDS) + 2 * NANOSECONDS.convert(reply.checkAfter());
        waiters.put(command.holder(), new Waiter(locks.batcher.keys.of(command.name()), forgetAt, quiet));
        interval = checkInterval;
        setAlarm();
        return quiet && !turns.hasListener() ? new Queued(reply.remaining(), checkInterval, reply.serverTime()) : reply;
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
            return true;
        }
        return message.startsWith(RENEWAL_NOTICE);
    }

    /** Two heartbeats fit into a check interval, so a silent node is noticed within that time. */
    private void setAlarm() {
        Duration half = interval.dividedBy(2);
        alarm.set(half.compareTo(LONGEST_TICK) < 0 ? half : LONGEST_TICK);
    }

    private void tick() {
        long now = timer.now(NANOSECONDS);
        waiters.values().removeIf(waiter -> now - waiter.forgetAt > 0);
        if (!waiters.isEmpty()) {
            setAlarm();
            sendHeartbeats();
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
        waiters.forEach((holder, waiter) -> {
            String current = heartbeats.nodeOf(waiter.slot);
            if (waiter.quiet && (current.equals(node) || current.equals(successor))) {
                waiter.quiet = false;
                turns.add(holder);
            }
        });
        turns.emit();
    }
}
