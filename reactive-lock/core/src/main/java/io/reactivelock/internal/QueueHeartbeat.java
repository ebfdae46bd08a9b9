package io.reactivelock.internal;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * One heartbeat for all idle waiters of a client. It shows the backend that the client is alive, and its echo shows the
 * client that signals arrive. If the echo is missing, every waiter asks again. (F1, F12)
 */
final class QueueHeartbeat extends TimerEntry {
    private static final Logger LOG = Loggers.getLogger(QueueHeartbeat.class);

    /** Backends rely on this limit to recognise a dead client. */
    private static final long MAX_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int BACK_OFFS_UNTIL_TIMEOUT = 10;

    private final Mono<Void> heartbeat;
    private final BooleanSupplier hasWaiters;
    private final Runnable wakeWaiters;
    private final ClientRuntime runtime;
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final AtomicBoolean pending = new AtomicBoolean();
    private final AtomicBoolean heard = new AtomicBoolean(true);

    QueueHeartbeat(Mono<Void> heartbeat, BooleanSupplier hasWaiters, Runnable wakeWaiters, ClientRuntime runtime) {
        this.heartbeat = ForeignCode.<Void>mono(() -> heartbeat)
                .timeout(runtime.options.maxBackOff().multipliedBy(BACK_OFFS_UNTIL_TIMEOUT), runtime.scheduler);
        this.hasWaiters = hasWaiters;
        this.wakeWaiters = wakeWaiters;
        this.runtime = runtime;
    }

    /** Starts the heartbeats, which continue while the client has waiters. */
    void start() {
        if (!scheduled.get() && scheduled.compareAndSet(false, true)) {
            // Two heartbeats fit into the longest back-off, so a lost signal is noticed within that time.
            long interval = Math.min(runtime.options.maxBackOff().toNanos() / 2, MAX_INTERVAL_NANOS);
            runtime.timers.schedule(this, runtime.clock.nanos() + interval);
        }
    }

    void markHeard() {
        heard.set(true);
    }

    @Override
    void onDue(long now) {
        scheduled.set(false); // first, so that a waiter that arrives after the check starts the heartbeats again
        if (hasWaiters.getAsBoolean()) {
            start();
            runtime.signalThreads.run(this::send);
        }
    }

    /** Sends one heartbeat at a time, so that a slow server is not also asked by every waiter. */
    private void send() {
        if (!pending.compareAndSet(false, true)) {
            return;
        }
        boolean heardLast = heard.getAndSet(false);
        heartbeat
                .doFinally(end -> pending.set(false))
                .subscribe(nothing -> {}, e -> LOG.debug("A heartbeat failed; the waiters will ask again", e));
        if (!heardLast) {
            wakeWaiters.run();
        }
    }
}
