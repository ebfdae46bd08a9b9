package io.reactivelock.internal;

import io.reactivelock.LockClientOptions;
import io.reactivelock.shared.internal.tokens.TokenFloors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** The services that all locks of one client share: time, threads, randomness and limits. */
final class ClientRuntime {
    final LockClientOptions options;
    final Scheduler scheduler;
    final LeaseClock clock;
    final TimerQueue timers;
    final SignalThreads signalThreads;
    final BackOff backOff;
    final HolderSource holders;
    final TokenFloors floors;
    final Observation observation;
    final TimeoutWarnings timeouts;
    final PendingWork pendingWork = new PendingWork();

    /** The room for further waiters, so that an overload causes errors instead of filling the memory. (F7) */
    final Semaphore waiterPlaces;

    /** The held leases that outlast the closing of the client. (C13) */
    final PendingWork uncancellableWork = new PendingWork();

    /** Null if the user's scheduler runs the timer and the signals. */
    private final @Nullable ElasticThreads ownThreads;

    private final AtomicBoolean closing = new AtomicBoolean();

    /** Takes all randomness as arguments, so that a simulation can repeat a run. */
    ClientRuntime(LockClientOptions options, HolderSource holders, LongUnaryOperator random) {
        this.options = options;
        this.holders = holders;
        // The timer gets its own thread, so that no user code can delay a renewal. (G6)
        scheduler = options.scheduler().orElseGet(() -> Schedulers.newSingle("reactive-lock", true));
        ownThreads = options.scheduler().isPresent() ? null : new ElasticThreads(scheduler);
        clock = new LeaseClock(scheduler, options.suspendDetection());
        floors = TokenFloors.of(holders.client, clock::nanos);
        timers = new TimerQueue(clock, scheduler.createWorker());
        signalThreads = new SignalThreads(ownThreads == null ? scheduler::schedule : ownThreads, clock);
        backOff = new BackOff(options.minBackOff(), options.maxBackOff(), random);
        waiterPlaces = new Semaphore(options.maxWaiters());
        observation = new Observation(options.observer());
        timeouts = new TimeoutWarnings(clock::nanos);
    }

    /** Returns true to the first caller. No waiter gets a lease afterwards. */
    boolean startClosing() {
        return closing.compareAndSet(false, true);
    }

    boolean isClosing() {
        return closing.get();
    }

    void stop() {
        ForeignCode.run("Could not stop the timer while closing the client", timers::close);
        if (ownThreads != null) {
            scheduler.dispose();
            ownThreads.close();
        }
    }
}
