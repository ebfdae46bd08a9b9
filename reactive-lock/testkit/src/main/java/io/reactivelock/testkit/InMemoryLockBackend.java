package io.reactivelock.testkit;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.spi.LossSignals;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxSink;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * An in-memory lock server for tests of code that uses locks. It is also the reference implementation of the SPI,
 * against which other backends are compared.
 *
 * <p>The server reads its clock from a {@link Scheduler}, with {@code now(NANOSECONDS)}. Pass a
 * {@code VirtualTimeScheduler} to control the time. Replies arrive synchronously, during {@code subscribe}. Waiters are
 * served first come, first served. A release hands the lock to the next waiter, which must renew it within one second.
 *
 * <p>{@link #expire}, {@link #endLease} and {@link #steal} also apply to held permits and read/write locks, where they
 * affect every holder of the name. Queries such as {@link #heldBy} describe exclusive locks only.
 *
 * <p>Several clients can share one instance, as processes share a server. Thread-safe.
 *
 * <pre>{@code
 * LockClient locks = LockClient.create(InMemoryLockBackend.create());
 * }</pre>
 */
public final class InMemoryLockBackend implements LockBackend, WaitQueue, LossSignals {
    private static final LeaseTimes LEASE_TIMES =
            new LeaseTimes(Duration.ofNanos(1), Duration.ofDays(365), Duration.ofNanos(1));
    private static final Duration THEFT = Duration.ofDays(1);

    private final Scheduler clock;
    private final List<FluxSink<WaitSignal>> listeners = new CopyOnWriteArrayList<>();
    private final List<FluxSink<Holder>> lossListeners = new CopyOnWriteArrayList<>();
    private final CallCounter calls = new CallCounter();
    private final InMemoryNotes notes;
    /** Null if this instance is itself the permits backend. */
    private final @Nullable InMemoryLockBackend permits;

    private final InMemoryLocks locks =
            new InMemoryLocks(signal -> listeners.forEach(listener -> listener.next(signal)));
    private final InMemoryDirectory directory = new InMemoryDirectory(locks, this::now);

    /** The locks whose names the permits must not use. Null unless this instance is the permits backend. */
    private final @Nullable InMemoryLocks exclusiveLocks;

    private InMemoryLockBackend(Scheduler clock, @Nullable InMemoryLocks exclusiveLocks) {
        this.clock = clock;
        this.exclusiveLocks = exclusiveLocks;
        this.permits = exclusiveLocks == null ? new InMemoryLockBackend(clock, locks) : null;
        notes = new InMemoryNotes(clock);
    }

    /** Returns a new server whose clock is the JVM's monotonic clock. */
    public static InMemoryLockBackend create() {
        return create(Schedulers.parallel());
    }

    /**
     * Returns a new server with the given clock.
     *
     * @param clock the server's clock; nothing is scheduled on it
     * @return the server
     */
    public static InMemoryLockBackend create(Scheduler clock) {
        return new InMemoryLockBackend(clock, null);
    }

    /** Returns a view of this server without a wait queue, so that waiters must poll. */
    public LockBackend withoutQueue() {
        return new OpenBackend(this) {
            @Override
            public Optional<WaitQueue> waitQueue() {
                return Optional.empty();
            }
        };
    }

    /**
     * Returns a view of this server for a separate client, as another process would have. The server groups the waiters
     * of this view: if one misses a hand-off, as after a crash, all lose their places. Waiters of clients that use
     * {@code this} directly are not grouped.
     */
    public LockBackend anotherClient() {
        return new InMemoryClient(this);
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return Mono.fromSupplier(
                () -> attempt(LockOperation.TRY_ACQUIRE, command.name(), lock -> lock.tryAcquire(command, now())));
    }

    @Override
    public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        return enqueue(command, checkInterval, null);
    }

    Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval, @Nullable Object client) {
        return Mono.fromSupplier(() -> attempt(
                LockOperation.ENQUEUE, command.name(), lock -> lock.enqueue(command, checkInterval, client, now())));
    }

    private AttemptResult attempt(LockOperation operation, String name, Function<InMemoryLock, AttemptResult> step) {
        if (exclusiveLocks != null && exclusiveLocks.with(name, lock -> lock.isInUse(now()))) {
            throw new LockBackendException(
                    name,
                    LockBackendException.Kind.PERMANENT,
                    "a lock and permits with one name would not exclude each other; give the permits another name,"
                            + " or replace the lock with all permits or a write lock",
                    null);
        }
        return call(operation, name, step);
    }

    @Override
    public Mono<Void> leave(String name, Holder holder) {
        return Mono.fromRunnable(() -> call(LockOperation.LEAVE, name, lock -> {
            lock.leave(holder, now());
            return true;
        }));
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return Flux.defer(() -> {
            List<RenewalResult> results = renewals.stream().map(this::renew).toList();
            calls.add(LockOperation.RENEW);
            return Flux.fromIterable(results);
        });
    }

    private RenewalResult renew(Renewal renewal) {
        boolean held = locks.with(renewal.name(), lock -> lock.renew(renewal.holder(), renewal.leaseTime(), now()));
        return held
                ? new RenewalResult.Renewed(renewal.holder(), renewal.leaseTime())
                : new RenewalResult.Lost(renewal.holder());
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return Mono.fromSupplier(() -> call(LockOperation.RELEASE, name, lock -> lock.release(holder, now())));
    }

    @Override
    public Flux<WaitSignal> signals() {
        return Flux.create(listener -> {
            listener.onDispose(() -> listeners.remove(listener));
            listeners.add(listener);
            listener.next(new WaitSignal.Recheck());
        });
    }

    @Override
    public Flux<Holder> losses() {
        return Flux.create(listener -> {
            listener.onDispose(() -> lossListeners.remove(listener));
            lossListeners.add(listener);
        });
    }

    @Override
    public Consistency consistency() {
        return Consistency.LINEARIZABLE;
    }

    @Override
    public Optional<WaitQueue> waitQueue() {
        return Optional.of(this);
    }

    @Override
    public Optional<LossSignals> lossSignals() {
        return Optional.of(this);
    }

    @Override
    public Optional<LockNotes> notes() {
        return Optional.of(notes);
    }

    @Override
    public Optional<LockDirectory> directory() {
        return Optional.of(directory);
    }

    @Override
    public Optional<LockBackend> permits() {
        return Optional.ofNullable(permits);
    }

    @Override
    public LeaseTimes leaseTimes() {
        return LEASE_TIMES;
    }

    @Override
    public Mono<Void> ping() {
        return Mono.empty();
    }

    /** Does nothing, because other clients may still use this server. */
    @Override
    public Mono<Void> close() {
        return Mono.empty();
    }

    /** Returns the current holder of the lock, or empty if the lock is free. */
    public Optional<Holder> heldBy(String name) {
        return locks.with(name, lock -> lock.holders(now()).stream().findFirst());
    }

    /** Returns the remaining lease time of the lock, or zero if the lock is free. */
    public Duration remaining(String name) {
        return locks.with(name, lock -> lock.remaining(now()));
    }

    /** Returns the waiters for the lock, in queue order. */
    public List<Holder> waiters(String name) {
        return locks.with(name, InMemoryLock::queue);
    }

    /** Returns the highest token granted for the lock name, or 0 if there was no grant. */
    public long lastToken(String name) {
        return locks.with(name, InMemoryLock::token);
    }

    /** Returns how many calls of the operation the server has executed. */
    public long calls(LockOperation operation) {
        return calls.total(operation);
    }

    /**
     * Waits until the server has executed a number of calls.
     *
     * @param operation the operation to count
     * @param total the number of {@link #calls} to wait for
     * @return completes when the number is reached; cancelling ends the wait
     */
    public Mono<Void> whenCalled(LockOperation operation, long total) {
        return calls.reaches(operation, total);
    }

    /** Returns the number of clients that are subscribed to wait signals. */
    public int listeners() {
        return listeners.size();
    }

    /**
     * Ends the lease of a lock immediately, as if its lease time had passed. Notifies no client.
     *
     * @param name the lock name
     */
    public void expire(String name) {
        serverOf(name).locks.with(name, lock -> {
            lock.expire(now());
            return true;
        });
    }

    /**
     * Ends the lease of a lock immediately and notifies its client, as a server does when a session expires. The lock
     * goes to the next waiter.
     *
     * @param name the lock name
     */
    public void endLease(String name) {
        InMemoryLockBackend server = serverOf(name);
        Set<Holder> ended = server.locks.with(name, lock -> lock.end(now()));
        ended.forEach(holder -> server.lossListeners.forEach(listener -> listener.next(holder)));
    }

    /**
     * Grants the lock to a new holder for one day, ignoring the current holder and the queue. Notifies no client.
     *
     * @param name the lock name
     * @return the new holder's token
     */
    public long steal(String name) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        Holder thief = new Holder(random.nextLong(), random.nextLong());
        return serverOf(name).locks.with(name, lock -> lock.steal(name, thief, THEFT, now()));
    }

    /** Returns the server of the permits if only permits of this name are held, and otherwise this server. */
    private InMemoryLockBackend serverOf(String name) {
        return permits != null && heldBy(name).isEmpty() && permits.heldBy(name).isPresent() ? permits : this;
    }

    /** Drops all locks, queues, notes and token counters, like a restart of a server without persistence. */
    public void forget() {
        locks.forget();
        notes.forget();
        if (permits != null) {
            permits.forget();
        }
    }

    private long now() {
        return clock.now(TimeUnit.NANOSECONDS);
    }

    private <T> T call(LockOperation operation, String name, Function<InMemoryLock, T> step) {
        try {
            return locks.with(name, step);
        } finally {
            calls.add(operation);
        }
    }
}
