package io.reactivelock.internal;

import io.reactivelock.Holder;
import io.reactivelock.shared.internal.RepeatedWarning;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitQueue;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * One client's use of one backend: its locks, requests, renewals and signals. Permits get a second session,
 * because their renewals and releases go to {@link LockBackend#permits()}.
 */
final class BackendSession {
    private static final Logger LOG = Loggers.getLogger(BackendSession.class);

    final LockBackend backend;
    final @Nullable WaitQueue waitQueue;
    final ClientRuntime runtime;
    final NamedLocks locks;
    final RenewalBatcher renewals;
    final BackendSignals signals;
    final UnusedNames unusedNames;
    final RepeatedWarning failedCompensation;

    private volatile boolean replied;

    BackendSession(LockBackend backend, ClientRuntime runtime) {
        this.backend = backend;
        this.runtime = runtime;
        backend.start(runtime.scheduler);
        waitQueue = backend.waitQueue().orElse(null);
        locks = new NamedLocks(runtime.pendingWork);
        renewals = new RenewalBatcher(backend, runtime);
        signals = new BackendSignals(waitQueue, backend.lossSignals().orElse(null), runtime);
        unusedNames = new UnusedNames(backend, runtime);
        failedCompensation = new RepeatedWarning(
                LOG, "Could not release an unclaimed grant; it expires after its lease time", runtime.clock::nanos);
    }

    /** Removes all that the backend may have for this holder: a grant, or a place in the queue. */
    Mono<Boolean> leave(String name, Holder holder) {
        return waitQueue == null
                ? backend.release(name, holder)
                : waitQueue.leave(name, holder).thenReturn(true);
    }

    /**
     * Lets a grant expire at the given time. The request waits for pending renewals, which would lengthen the grant
     * again, but for at most half of the time that is left. (C10)
     */
    Mono<Boolean> expireAt(String name, Holder holder, long end) {
        Mono<Void> giveUp = Mono.create(sink -> runtime.signalThreads.run(sink::success));
        return renewals.whenAnswered(holder)
                .timeout(timeUntil(end).dividedBy(2), giveUp, runtime.scheduler)
                .then(Mono.defer(() -> shorten(name, holder, timeUntil(end))));
    }

    private Duration timeUntil(long end) {
        return Duration.ofNanos(Math.max(2, end - runtime.clock.nanos()));
    }

    private Mono<Boolean> shorten(String name, Holder holder, Duration left) {
        Duration shortest = backend.leaseTimes().shortest();
        Renewal last = new Renewal(name, holder, left.compareTo(shortest) < 0 ? shortest : left);
        // A cancel after the result would stop a quorum before its slower servers have shortened their votes.
        // An error concerns only leases without a result.
        return backend.renew(List.of(last))
                .switchOnFirst((first, reply) -> first.hasValue() ? reply.onErrorComplete() : reply)
                .singleOrEmpty()
                .map(RenewalResult.Renewed.class::isInstance);
    }

    /** Opens the connections and the signal stream that the first waiter would otherwise open. */
    Mono<Void> connect() {
        return ForeignCode.<Void>mono(backend::connect).doOnSuccess(done -> {
            markReplied();
            signals.listenForTurns();
        });
    }

    void markReplied() {
        if (!replied) { // avoids a volatile write for every reply
            replied = true;
        }
    }

    boolean hasReplied() {
        return replied;
    }
}
