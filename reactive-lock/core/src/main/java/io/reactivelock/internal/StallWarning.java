package io.reactivelock.internal;

import io.reactivelock.Lease;
import io.reactivelock.shared.internal.StreamDemand;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Operators;
import reactor.util.Loggers;

/**
 * Warns once per lease when a locked stream has had no demand for a whole lease time. A client that stops reading a
 * response would otherwise keep the lock unnoticed. The stream is not cancelled, because it may only be slow. (C15)
 */
final class StallWarning extends TimerEntry implements StreamDemand {
    private final NamedLease lease;
    private final ClientRuntime runtime;
    private final Duration leaseTime;

    // Guarded by this
    private long demand;
    private long stalledSince;
    private boolean isStopped;

    private StallWarning(NamedLease lease) {
        this.lease = lease;
        runtime = lease.lock.session.runtime;
        leaseTime = lease.request.leaseTime();
        stalledSince = runtime.clock.nanos();
    }

    static StallWarning start(NamedLease lease) {
        StallWarning warning = new StallWarning(lease);
        warning.runtime.timers.schedule(warning, warning.stalledSince + warning.leaseTime.toNanos());
        return warning;
    }

    /** Tracks the demand of each subscription to a stream that runs under the lease. */
    static <T> Flux<T> around(Lease lease, Flux<T> stream) {
        return Flux.using(
                ((StreamDemand.Source) lease)::trackDemand,
                demand -> stream.doOnRequest(demand::requested).doOnNext(value -> {
                    // A subscriber that receives the lease, as in a leader election, holds the lock on purpose.
                    if (value instanceof Lease) {
                        demand.stop();
                    } else {
                        demand.emitted();
                    }
                }),
                StreamDemand::stop);
    }

    @Override
    public synchronized void requested(long count) {
        demand = Operators.addCap(demand, Math.max(0, count));
    }

    @Override
    public synchronized void emitted() {
        if (demand > 0 && --demand == 0) {
            stalledSince = runtime.clock.nanos();
        }
    }

    @Override
    public synchronized void stop() {
        isStopped = true;
        runtime.timers.cancel(this);
    }

    @Override
    void onDue(long now) {
        if (lease.held && !lease.hasWarnedOfStall && checkOrReschedule(now)) {
            lease.hasWarnedOfStall = true;
            runtime.signalThreads.run(this::warn);
        }
    }

    /** Returns whether the stream has stalled, and otherwise schedules the next check. */
    private synchronized boolean checkOrReschedule(long now) {
        long deadline = (demand > 0 ? now : stalledSince) + leaseTime.toNanos();
        if (!isStopped && deadline - now > 0) {
            runtime.timers.place(this, deadline);
            return false;
        }
        return !isStopped;
    }

    private void warn() {
        Loggers.getLogger("io.reactivelock.LockClient")
                .warn(
                        "Lock '{}' is held by a stream whose subscriber has requested nothing for {}. The client may have"
                                + " stopped reading. The lock stays held until the stream ends; set maxHold to limit that time",
                        lease.name(),
                        Texts.duration(leaseTime));
    }
}
