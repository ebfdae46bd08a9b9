package io.reactivelock.kubernetes;

import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * One deletion of unused Leases, which starts when a backend creates its first Lease. A client sweeps only after ten
 * minutes, so the Leases of short-lived processes would otherwise stay for ever. (D11)
 */
final class FirstSweep {
    private static final Logger LOG = Loggers.getLogger(KubernetesLockBackend.class);

    /** The time that a process which ends at once still gives to the sweep. The next process continues it. */
    private static final Duration AT_CLOSING = Duration.ofSeconds(2);

    private final Mono<?> sweep;
    private final AtomicBoolean started = new AtomicBoolean();
    private volatile CompletableFuture<?> running = CompletableFuture.completedFuture(null);

    FirstSweep(Mono<?> sweep) {
        this.sweep = sweep;
    }

    void startOnce() {
        if (started.compareAndSet(false, true)) {
            // No warning: the rights for a sweep are optional, and cron would mail the line for each run.
            running = sweep.doOnError(e -> LOG.info("Unused Leases stay for now: {}", e.getMessage()))
                    .onErrorComplete()
                    .toFuture();
        }
    }

    /** Waits a short time for the sweep, and then cancels it. */
    Mono<Void> end() {
        return Mono.defer(() -> running.isDone()
                        ? Mono.empty()
                        : Mono.fromFuture(running).then().timeout(AT_CLOSING, Mono.empty()))
                .onErrorComplete(CancellationException.class); // by a concurrent close
    }
}
