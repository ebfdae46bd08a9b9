package io.reactivelock.memory;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.shared.internal.StoreErrors;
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
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxSink;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * A lock server in the memory of this process, for tests and local development. Its locks exclude no other process. It
 * is also the reference implementation of the SPI, against which other backends are compared.
 *
 * <p>Replies arrive synchronously, during {@code subscribe}. Waiters are served first come, first served. A release
 * hands the lock to the next waiter, which must renew it within one second.
 *
 * <p>{@link #expire}, {@link #endLease} and {@link #steal} also apply to held permits and read/write locks, where they
 * affect every holder of the name. Queries such as {@link #heldBy} describe exclusive locks only.
 *
 * <p>Several clients can share one instance, as processes share a server. Thread-safe.
 *
 * <pre>{@code
 * LockClient locks = LockClient.create(new MemoryLockBackend());
 * }</pre>
 */
public class MemoryLockBackend implements LockBackend, WaitQueue, LossSignals {
    private static final LeaseTimes LEASE_TIMES =
            new LeaseTimes(Duration.ofNanos(1), Duration.ofDays(365), Duration.ofNanos(1));
    private static final Duration THEFT = Duration.ofDays(1);

    private final AtomicReference<@Nullable Scheduler> clock;
    private final List<FluxSink<WaitSignal>> listeners = new CopyOnWriteArrayList<>();
    private final List<FluxSink<Holder>> lossListeners = new CopyOnWriteArrayList<>();
    private final MemoryNotes notes;
    /** Null if this instance is itself the permits backend. */
    private final @Nullable MemoryLockBackend permits;

    private final MemoryLocks locks;
    private final MemoryDirectory directory;

    /** Creates an empty server whose clock is the scheduler of its first client. */
    public MemoryLockBackend() {
        this(null, new MemoryLockBackend(null, null));
    }

    /**
     * Creates one of a server's two backends.
     *
     * @param clock the server's clock, on which nothing is scheduled, or null for that of its first client
     * @param permits the server's new backend for permits, or null to create that backend
     */
    protected MemoryLockBackend(@Nullable Scheduler clock, @Nullable MemoryLockBackend permits) {
        this.clock = new AtomicReference<>(clock);
        this.permits = permits;
        notes = new MemoryNotes(this::clock);
        locks = new MemoryLocks(listeners, permits == null ? null : permits.locks, clock == null ? epochMicros() : 0);
        directory = new MemoryDirectory(locks, this::now);
    }

    /** Makes tokens follow the wall clock, so that they exceed a database's fences even after a reboot. */
    private static long epochMicros() {
        Scheduler system = Schedulers.parallel();
        return TimeUnit.MILLISECONDS.toMicros(system.now(TimeUnit.MILLISECONDS))
                - TimeUnit.NANOSECONDS.toMicros(system.now(TimeUnit.NANOSECONDS));
    }

    @Override
    public void start(Scheduler scheduler) {
        clock.compareAndSet(null, scheduler);
        if (permits != null) {
            permits.start(scheduler);
        }
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return attempt(command.name(), lock -> lock.tryAcquire(command, now()));
    }

    @Override
    public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        return enqueue(command, checkInterval, null);
    }

    /**
     * Enqueues a waiter of one client. If it misses a hand-off, all waiters of that client lose their places.
     *
     * @param command the request
     * @param checkInterval as in {@link WaitQueue#enqueue}
     * @param client identifies the client, or null for a waiter on its own
     * @return the grant, or the place in the queue
     */
    protected Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval, @Nullable Object client) {
        return attempt(command.name(), lock -> lock.enqueue(command, checkInterval, client, now()));
    }

    private Mono<AttemptResult> attempt(String name, Function<MemoryLock, AttemptResult> step) {
        return Mono.fromSupplier(() -> locks.with(name, lock -> {
            if (locks.isUsedByOtherKind(name, now())) {
                throw new LockBackendException(name, LockBackendException.Kind.PERMANENT, StoreErrors.OTHER_KIND, null);
            }
            return step.apply(lock);
        }));
    }

    @Override
    public Mono<Void> leave(String name, Holder holder) {
        return Mono.fromRunnable(() -> locks.with(name, lock -> {
            lock.leave(holder, now());
            return true;
        }));
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return Flux.defer(
                () -> Flux.fromIterable(renewals.stream().map(this::renew).toList()));
    }

    private RenewalResult renew(Renewal renewal) {
        boolean held = locks.with(renewal.name(), lock -> lock.renew(renewal.holder(), renewal.leaseTime(), now()));
        return held
                ? new RenewalResult.Renewed(renewal.holder(), renewal.leaseTime())
                : new RenewalResult.Lost(renewal.holder());
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return Mono.fromSupplier(() -> locks.with(name, lock -> lock.release(holder, now())));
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

    /**
     * {@return the current holder of the lock, or empty if the lock is free}
     *
     * @param name the lock name
     */
    public Optional<Holder> heldBy(String name) {
        return locks.with(name, lock -> lock.holders(now()).stream().findFirst());
    }

    /**
     * {@return the remaining lease time of the lock, or zero if the lock is free}
     *
     * @param name the lock name
     */
    public Duration remaining(String name) {
        return locks.with(name, lock -> lock.remaining(now()));
    }

    /**
     * {@return the waiters for the lock, in queue order}
     *
     * @param name the lock name
     */
    public List<Holder> waiters(String name) {
        return locks.with(name, MemoryLock::queue);
    }

    /**
     * {@return the highest token granted for the lock name, or 0 if there was no grant}
     *
     * @param name the lock name
     */
    public long lastToken(String name) {
        return locks.with(name, MemoryLock::token);
    }

    /** {@return the number of clients that are subscribed to wait signals} */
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
        MemoryLockBackend server = serverOf(name);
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
    private MemoryLockBackend serverOf(String name) {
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
        return clock().now(TimeUnit.NANOSECONDS);
    }

    private Scheduler clock() {
        return Objects.requireNonNullElseGet(clock.get(), Schedulers::parallel);
    }
}
