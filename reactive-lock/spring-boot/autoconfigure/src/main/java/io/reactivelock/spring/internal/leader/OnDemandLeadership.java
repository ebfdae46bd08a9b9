package io.reactivelock.spring.internal.leader;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.LeaderElection;
import io.reactivelock.spring.LeaderOnly;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Acquires leadership for direct calls on an instance that does not campaign. Overlapping calls share one term, which
 * ends with the last call, so that a campaigning instance can take over. Thread-safe. (I12)
 *
 * <p>An application's own scheduler may call the method on every instance. To keep that work in one place, the first
 * instance to run it holds an additional <em>affinity lock</em> until shutdown, and the others skip their calls.
 */
final class OnDemandLeadership {
    static final String LOCK_SUFFIX = ":direct-calls";

    private static final Logger LOG = Loggers.getLogger(LeaderOnly.class);

    private final String name;
    private final LeaderElection election;
    private final Supplier<LockRequest> affinityRequest;
    private final Function<Attempt, Mono<Void>> lead;
    private final Scheduler clock;
    private final Disposable.Swap affinitySubscription = Disposables.swap();
    private final Sinks.Empty<Void> cancelled = Sinks.empty();
    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private volatile @Nullable Lease affinityLease;

    // Guarded by this
    private @Nullable Attempt latest;

    /**
     * @param lead tries to lead for the calls of an attempt, and completes when it no longer holds the election's lock
     */
    OnDemandLeadership(
            String name,
            LeaderElection election,
            Supplier<LockRequest> affinityRequest,
            Function<Attempt, Mono<Void>> lead,
            Scheduler clock) {
        this.name = name;
        this.election = election;
        this.affinityRequest = affinityRequest;
        this.lead = lead;
        this.clock = clock;
    }

    /** Adds a call to the current attempt, or starts the next one. The caller must close the result exactly once. */
    Attempt join() {
        Attempt attempt = new Attempt();
        Mono<Void> previousEnded;
        synchronized (this) {
            if (latest != null && latest.calls > 0 && !latest.hasEnded) {
                latest.calls++;
                return latest;
            }
            previousEnded = latest == null ? Mono.empty() : latest.ended.asMono();
            latest = attempt;
        }
        previousEnded
                .then(run(attempt))
                .takeUntilOther(cancelled.asMono())
                .subscribeOn(clock) // the locks must not belong to the caller's thread or transaction
                .doFinally(signal -> attempt.end())
                .subscribe(
                        null,
                        e -> LOG.warn(
                                "Election '" + name + "' could not acquire or keep its lock for a direct call;"
                                        + " a call that has not started is skipped",
                                e));
        return attempt;
    }

    /** Releases the affinity lock if the election was lost, so that it does not block the other instances. */
    private Mono<Lease> run(Attempt attempt) {
        return Mono.defer(this::acquireAffinityLock)
                .switchIfEmpty(Mono.fromRunnable(this::warnOfSkippedCalls))
                .delayUntil(held -> lead.apply(attempt))
                .delayUntil(held -> attempt.hasLed ? Mono.empty() : held.release());
    }

    private void warnOfSkippedCalls() {
        if (!hasWarned.getAndSet(true)) {
            LOG.warn(
                    "Election '{}': direct calls are skipped here while another instance holds the lock '{}'."
                            + " This is expected if every instance calls the method. In tests, isolate each context"
                            + " with @AutoConfigureReactiveLock, or close it with @DirtiesContext",
                    name,
                    name + LOCK_SUFFIX);
        }
    }

    /** Emits the lease of the affinity lock, or completes empty if another instance holds it. */
    private Mono<Lease> acquireAffinityLock() {
        Lease held = affinityLease;
        if (held != null && held.isValid()) {
            return Mono.just(held);
        }
        Sinks.One<Lease> result = Sinks.one();
        affinitySubscription.update(election.tryLead(affinityRequest.get(), lease -> {
                    affinityLease = lease;
                    result.tryEmitValue(lease);
                    return Mono.never();
                })
                .subscribe(null, result::tryEmitError, result::tryEmitEmpty));
        return result.asMono();
    }

    /** Releases both locks, which stops the running calls. */
    void cancel() {
        cancelled.tryEmitEmpty();
        affinitySubscription.dispose();
    }

    /** One attempt to lead, shared by overlapping calls. */
    final class Attempt implements AutoCloseable {
        private final Sinks.Empty<Void> decided = Sinks.empty();
        private final Sinks.Empty<Void> callsFinished = Sinks.empty();
        private final Sinks.Empty<Void> ended = Sinks.empty();
        private volatile boolean hasLed;
        private volatile boolean hasEnded;

        // Guarded by OnDemandLeadership.this
        private int calls = 1;

        /** Completes when the term has started, or the attempt has ended without one. */
        Mono<Void> decided() {
            return decided.asMono();
        }

        /** Lets the calls start, and completes when the last one has ended. */
        Mono<Void> runCalls() {
            return Mono.defer(() -> {
                hasLed = true;
                decided.tryEmitEmpty();
                return callsFinished.asMono();
            });
        }

        private void end() {
            hasEnded = true;
            decided.tryEmitEmpty();
            ended.tryEmitEmpty();
        }

        @Override
        public void close() {
            synchronized (OnDemandLeadership.this) {
                if (--calls > 0) {
                    return;
                }
            }
            callsFinished.tryEmitEmpty();
        }
    }
}
