package io.reactivelock.redis;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * The queue of the locks. Idle waiters rely on the client's heartbeat on a single master, and on {@link ClusterWaiters}
 * in a Cluster. With a legacy key prefix, each waiter checks for itself.
 */
final class RedisWaitQueue implements WaitQueue {
    private final RedisLocks locks;
    private final RedisSignals signals;
    private final boolean hasLegacyKeys;
    private final @Nullable ClusterWaiters cluster;

    RedisWaitQueue(RedisConnections connections, RedisLocks locks) {
        this.locks = locks;
        this.hasLegacyKeys = locks.options.legacyKeyPrefix() != null;
        LocalTurns turns = new LocalTurns();
        Scheduler timer = connections.timer;
        this.cluster = connections.topology == RedisTopology.CLUSTER && !hasLegacyKeys
                ? new ClusterWaiters(
                        locks, new NodeHeartbeats(connections.renewals, locks.channel, timer), turns, timer)
                : null;
        this.signals = new RedisSignals(
                Objects.requireNonNull(connections.pubSub),
                locks.channel,
                turns,
                cluster == null ? message -> false : cluster::onMessage);
    }

    @Override
    public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        if (cluster != null) {
            return cluster.enqueue(command, checkInterval);
        }
        Mono<AttemptResult> attempt = locks.attempt(command, checkInterval);
        return hasLegacyKeys ? signals.expectIfQueued(attempt) : attempt;
    }

    @Override
    public Mono<Void> leave(String name, Holder holder) {
        Mono<Void> leave = locks.leave(name, holder);
        ClusterWaiters waiters = cluster;
        return waiters == null ? leave : leave.doFirst(() -> waiters.forget(holder));
    }

    @Override
    public Optional<Mono<Void>> heartbeat() {
        return cluster == null && !hasLegacyKeys
                ? Optional.of(locks.heartbeat().doFirst(signals::expectMessage))
                : Optional.empty();
    }

    @Override
    public Flux<WaitSignal> signals() {
        return cluster == null ? signals.signals() : signals.signals().doOnNext(cluster::onSignal);
    }

    Mono<Void> connect() {
        return signals.connect();
    }
}
