package io.reactivelock.sql.internal;

import io.reactivelock.Holder;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LossSignals;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The base class for the semaphore backends of PostgreSQL and MySQL. A subclass implements acquiring, renewing and
 * releasing permits. Signals, guarantees, health checks and cleanup come from the backend for exclusive locks, whose
 * connections it shares. The lock client calls it from any thread.
 */
public abstract class SqlPermits implements LockBackend, WaitQueue {
    private final LockBackend locks;

    protected SqlPermits(LockBackend locks) {
        this.locks = locks;
    }

    /** Removes a waiter from the queue with the release statement, which also frees any permits granted to it. */
    @Override
    public final Mono<Void> leave(String name, Holder holder) {
        return release(name, holder).then();
    }

    @Override
    public final Optional<WaitQueue> waitQueue() {
        return Optional.of(this);
    }

    @Override
    public final Flux<WaitSignal> signals() {
        return locks.waitQueue().orElseThrow().signals();
    }

    @Override
    public final Optional<LossSignals> lossSignals() {
        return locks.lossSignals();
    }

    /**
     * Runs the lock backend's cleanup, which also deletes unused permit rows. Emits whether another call may delete
     * more. With a non-empty prefix it only emits false, because a prefix selects only exclusive locks.
     */
    @Override
    public final Mono<Boolean> forgetUnused(String prefix, Duration unused) {
        return prefix.isEmpty() ? locks.forgetUnused(prefix, unused) : Mono.just(false);
    }

    @Override
    public final Consistency consistency() {
        return locks.consistency();
    }

    @Override
    public final LeaseTimes leaseTimes() {
        return locks.leaseTimes();
    }

    @Override
    public final Mono<Void> ping() {
        return locks.ping();
    }

    /** Does nothing, because the lock backend owns the connections. */
    @Override
    public final Mono<Void> close() {
        return Mono.empty();
    }
}
