package io.reactivelock.redis;

import static io.reactivelock.Waiting.waitUntil;

import io.lettuce.core.cluster.RedisClusterClient;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/**
 * The wait queue of a backend for a Cluster, on virtual time. A test waits for the replies and notices of one step
 * before it moves the time, so a slow machine wakes no waiter.
 */
final class SteppedClusterQueue implements WaitQueue {
    private final RedisClusterClient client;
    private final RedisConnections connections;
    private final RedisLocks locks;
    private final ClusterWaiters waiters;
    private final RedisSignals signals;
    private final AtomicInteger attempts = new AtomicInteger();
    private final AtomicInteger unanswered = new AtomicInteger();
    private final Map<Holder, Boolean> isQuiet = new ConcurrentHashMap<>();
    private final Set<Holder> noticed = ConcurrentHashMap.newKeySet();
    private volatile boolean listens;

    SteppedClusterQueue(RedisClusterClient client, String prefix, VirtualTimeScheduler time) {
        this.client = client;
        connections = RedisConnections.of(client);
        locks = new RedisLocks(connections, RedisOptions.DEFAULTS.withPrefixes(prefix, null));
        LocalTurns turns = new LocalTurns();
        // The heartbeats never time out, because their time stands still.
        NodeHeartbeats heartbeats =
                new NodeHeartbeats(connections.renewals, locks.channel, VirtualTimeScheduler.create());
        waiters = new ClusterWaiters(locks, heartbeats, turns, time);
        signals = new RedisSignals(Objects.requireNonNull(connections.pubSub), locks.channel, turns, this::onMessage);
    }

    /** Returns a backend for a client that only waits. Closing it closes this queue. */
    LockBackend backend() {
        return new DelegatingLockBackend(RedisLockBackend.create(client)) {
            @Override
            public Optional<WaitQueue> waitQueue() {
                return Optional.of(SteppedClusterQueue.this);
            }

            @Override
            public Mono<Void> close() {
                return connections.close().then(super.close());
            }
        };
    }

    private boolean onMessage(String message) {
        boolean isHandled = waiters.onMessage(message);
        if (message.startsWith(RenewalNotices.MARK)) {
            RenewalNotices.parse(message).forEach(notice -> noticed.add(notice.waiter()));
        }
        return isHandled;
    }

    @Override
    public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        return waiters.enqueue(command, checkInterval)
                .doOnNext(reply -> isQuiet.put(
                        command.holder(), reply instanceof AttemptResult.Queued queued && queued.remaining() == null))
                .doFirst(attempts::incrementAndGet)
                .doFirst(unanswered::incrementAndGet)
                .doFinally(end -> unanswered.decrementAndGet());
    }

    @Override
    public Mono<Void> leave(String name, Holder holder) {
        return locks.leave(name, holder).doFirst(() -> waiters.forget(holder));
    }

    @Override
    public Flux<WaitSignal> signals() {
        return signals.signals().doOnNext(waiters::onSignal).doOnNext(signal -> listens = true);
    }

    /** Returns the number of attempts so far. Each costs at most one call. */
    int attempts() {
        return attempts.get();
    }

    void awaitWaiters(int count) {
        waitUntil("the client listens, and its waiters are queued", () -> listens && isQuiet.size() == count);
        awaitReplies();
    }

    void awaitReplies() {
        waitUntil("each attempt has its reply", () -> unanswered.get() == 0);
    }

    /** Runs the renewals of the awaited leases, and waits until each quiet waiter has heard of them. */
    void awaitNoticesOf(Runnable renewals) {
        noticed.clear();
        Map<Holder, Boolean> before = Map.copyOf(isQuiet);
        renewals.run();
        waitUntil(
                "each quiet waiter has its notice",
                () -> before.entrySet().stream()
                        .allMatch(waiter -> !waiter.getValue() || noticed.contains(waiter.getKey())));
    }
}
