package io.reactivelock;

import io.reactivelock.internal.Durations;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;

/**
 * Options of a {@link LockClient}.
 *
 * <pre>{@code
 * LockClientOptions options = LockClientOptions.defaults()
 *         .maxWaiters(10_000)
 *         .disposeTimeout(Duration.ofSeconds(2));
 * LockClient locks = LockClient.create(RedisLockBackend.create("redis://localhost"), options);
 *
 * locks.withLock(LockRequest.of("order:42"), lease -> charge(order)).subscribe();
 * }</pre>
 *
 * <p>Options are immutable and thread-safe. Every setter returns a changed copy. The lease time and the wait time are
 * options of each {@link LockRequest}.
 */
@CheckReturnValue
public final class LockClientOptions {
    private static final Duration MIN = Duration.ofMillis(1);
    private static final LockClientOptions DEFAULTS = new LockClientOptions(new Values());

    private final Values values;

    private LockClientOptions(Values values) {
        this.values = values;
    }

    /** The option values. A copy is modified only before it is published. */
    private static final class Values implements Cloneable {
        Duration minBackOff = Duration.ofMillis(20);
        Duration maxBackOff = Duration.ofSeconds(1);
        int maxWaiters = 100_000;
        int localHandOffLeases = 100;
        Duration localHandOffTime = Duration.ofMillis(50);
        Duration disposeTimeout = Duration.ofSeconds(5);
        boolean suspendDetection = true;
        boolean acquireSites;

        @Nullable
        Scheduler scheduler;

        @Nullable
        Scheduler deliveryScheduler;

        LockObserver observer = LockObserver.NONE;

        @Override
        public Values clone() {
            try {
                return (Values) super.clone();
            } catch (CloneNotSupportedException e) {
                throw new AssertionError(e);
            }
        }
    }

    private LockClientOptions with(Consumer<Values> change) {
        Values changed = values.clone();
        change.accept(changed);
        return new LockClientOptions(changed);
    }

    /** {@return the default options} */
    public static LockClientOptions defaults() {
        return DEFAULTS;
    }

    /**
     * Sets the range of the delay between two attempts of an acquire. The delay is random, between zero and a bound
     * that doubles from the shortest to the longest value (full jitter). The default is 20 ms to 1 s. Shorter delays
     * put more load on the backend, and longer delays slow down recovery from a failure.
     *
     * <p>If the backend notifies waiters, a lost notification costs up to the longest delay. The client may send two
     * heartbeats within that time.
     *
     * @param shortest the first bound, at least 1 ms
     * @param longest the last bound, at least as long as the first
     * @return a changed copy
     */
    public LockClientOptions backOff(Duration shortest, Duration longest) {
        Durations.require("shortest back-off", shortest, MIN);
        Durations.require("longest back-off", longest, MIN);
        if (shortest.compareTo(longest) > 0) {
            throw new IllegalArgumentException("the shortest back-off must be at most the longest one ("
                    + Texts.duration(longest) + "), but was " + Texts.duration(shortest));
        }
        return with(values -> {
            values.minBackOff = shortest;
            values.maxBackOff = longest;
        });
    }

    /**
     * Sets how many acquires may wait at the same time, which limits memory use. Any further acquire fails at once with
     * {@link LockBackendException}. The default is 100,000.
     *
     * @param value 1 or more
     * @return a changed copy
     */
    public LockClientOptions maxWaiters(int value) {
        if (value < 1) {
            throw new IllegalArgumentException("the waiter limit must be 1 or more, but was " + value);
        }
        return with(values -> values.maxWaiters = value);
    }

    /**
     * Limits the hand-offs inside this client. A release can pass the lock directly to the next waiter of the same
     * client, with a higher token and without a call to the backend. Such a series ends after the given number of
     * leases or the given time since the backend's grant. While other clients are waiting, only a tenth of the
     * leases apply. On a store with a queue, their callers wait for at most this time and one more lease for each client
     * ahead of them.
     *
     * <p>The default is 100 leases and 50 ms. Higher limits make a contended lock faster in this client, but other
     * clients wait longer. With 1 lease, every hand-off goes through the backend.
     *
     * <p>The subscriber of the release is signalled first, and then the next waiter. Both run on the same thread unless
     * a {@link #deliveryScheduler} is set, so synchronous work after a release delays the next waiter.
     *
     * @param leases the maximum number of leases per backend grant, 1 or more
     * @param time the maximum duration of a series, at least 1 ms
     * @return a changed copy
     */
    public LockClientOptions localHandOff(int leases, Duration time) {
        if (leases < 1) {
            throw new IllegalArgumentException("local hand-off leases must be 1 or more, but was " + leases);
        }
        Durations.require("local hand-off time", time, MIN);
        return with(values -> {
            values.localHandOffLeases = leases;
            values.localHandOffTime = time;
        });
    }

    /**
     * Sets how long {@link LockClient#close()} waits for pending releases, and then for the backend to close. The
     * default is 5 s.
     *
     * @param value at least 1 ms
     * @return a changed copy
     */
    public LockClientOptions disposeTimeout(Duration value) {
        Durations.require("dispose timeout", value, MIN);
        return with(values -> values.disposeTimeout = value);
    }

    /**
     * Turns suspend detection off. By default, the client treats its leases as lost when the wall clock runs ahead of
     * the monotonic clock, because the machine may have been suspended. Without detection, a forward step of the clock
     * loses no lease, but a suspended machine notices a loss only at its next renewal.
     *
     * @return a changed copy
     */
    public LockClientOptions withoutSuspendDetection() {
        return with(values -> values.suspendDetection = false);
    }

    /**
     * Sets the scheduler that provides the client's clocks, timer and signal threads. Tests pass a
     * {@code VirtualTimeScheduler}. The client uses {@code now(NANOSECONDS)} as its monotonic clock and
     * {@code now(MILLISECONDS)} as its wall clock. It never disposes the scheduler.
     *
     * <p>By default, the client has its own daemon threads: one for the timer, and a few for signals. It adds signal
     * threads when user code blocks them. Slow user code or a full shared pool therefore cannot delay a renewal, a
     * deadline or a loss signal.
     *
     * @param value the scheduler; renewals can be late if user code blocks its threads
     * @return a changed copy
     * @throws IllegalArgumentException if the scheduler rejects delayed tasks, as {@code Schedulers.immediate()} and a
     *     disposed scheduler do
     */
    public LockClientOptions scheduler(Scheduler value) {
        Objects.requireNonNull(value, "scheduler");
        try {
            value.schedule(() -> {}, 1, TimeUnit.DAYS).dispose();
        } catch (RejectedExecutionException e) {
            throw new IllegalArgumentException("the scheduler must accept delayed tasks, but was " + value, e);
        }
        return with(values -> values.scheduler = value);
    }

    /**
     * Sets the scheduler on which leases are delivered. The operators after an acquire and the work of {@code withLock}
     * start there. If the scheduler rejects a task, the lease is delivered on the default thread. The client never
     * disposes the scheduler.
     *
     * <p>By default, a lease is delivered on the thread that received it: the backend's I/O thread, a signal thread, or
     * the thread that released the previous lease in this client. This saves a thread switch. However, blocking or
     * long-running work delays the other leases on that thread, though not their renewals.
     *
     * @param value the scheduler
     * @return a changed copy
     */
    public LockClientOptions deliveryScheduler(Scheduler value) {
        Objects.requireNonNull(value, "delivery scheduler");
        return with(values -> values.deliveryScheduler = value);
    }

    /**
     * Records the call site of each acquire, and adds it to the warning about a lease that was dropped without a
     * release. Each acquire then captures a stack trace, so use this option in tests or to find a leak.
     *
     * @return a changed copy
     */
    public LockClientOptions withAcquireSites() {
        return with(values -> values.acquireSites = true);
    }

    /**
     * Sets the observer that receives the client's events, for metrics, traces and logs. The default is
     * {@link LockObserver#NONE}, which has no overhead. An observer that blocks delays the client.
     *
     * @param value the observer
     * @return a changed copy
     */
    public LockClientOptions observer(LockObserver value) {
        Objects.requireNonNull(value, "observer");
        return with(values -> values.observer = value);
    }

    /** {@return the upper bound of the first delay between two attempts} */
    public Duration minBackOff() {
        return values.minBackOff;
    }

    /** {@return the upper bound of all delays between two attempts} */
    public Duration maxBackOff() {
        return values.maxBackOff;
    }

    /** {@return the maximum number of waiting acquires} */
    public int maxWaiters() {
        return values.maxWaiters;
    }

    /** {@return the maximum number of leases in a series of local hand-offs} */
    public int localHandOffLeases() {
        return values.localHandOffLeases;
    }

    /** {@return the maximum duration of a series of local hand-offs} */
    public Duration localHandOffTime() {
        return values.localHandOffTime;
    }

    /** {@return how long closing the client waits for pending releases} */
    public Duration disposeTimeout() {
        return values.disposeTimeout;
    }

    /** {@return whether leases are lost when the wall clock runs ahead of the monotonic clock} */
    public boolean suspendDetection() {
        return values.suspendDetection;
    }

    /** {@return the configured scheduler, or empty if the client uses its own threads} */
    public Optional<Scheduler> scheduler() {
        return Optional.ofNullable(values.scheduler);
    }

    /** {@return the scheduler on which leases are delivered, or empty if the receiving thread delivers them} */
    public Optional<Scheduler> deliveryScheduler() {
        return Optional.ofNullable(values.deliveryScheduler);
    }

    /** {@return whether the call site of each acquire is recorded} */
    public boolean acquireSites() {
        return values.acquireSites;
    }

    /** {@return the observer of the client's events} */
    public LockObserver observer() {
        return values.observer;
    }
}
