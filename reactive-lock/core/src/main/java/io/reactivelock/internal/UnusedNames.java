package io.reactivelock.internal;

import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Lets the backend forget unused lock names. An attempt starts each sweep, because only attempts add names. An idle
 * client therefore needs no timer and sends nothing. (D11, G12)
 */
final class UnusedNames {
    private static final Logger LOG = Loggers.getLogger(UnusedNames.class);

    /** The default retention of Redis, so that all stores tolerate the same step of their clocks. (D5) */
    private static final Duration RETENTION = Duration.ofHours(1);

    private static final Duration BETWEEN_SWEEPS = Duration.ofMinutes(10);

    private final LockBackend backend;
    private final ClientRuntime runtime;
    private final AtomicLong nextSweep;

    UnusedNames(LockBackend backend, ClientRuntime runtime) {
        this.backend = backend;
        this.runtime = runtime;
        nextSweep = new AtomicLong(runtime.clock.nanos() + BETWEEN_SWEEPS.toNanos());
    }

    void sweepIfDue(long now) {
        long due = nextSweep.get();
        if (now - due >= 0 && nextSweep.compareAndSet(due, now + BETWEEN_SWEEPS.toNanos())) {
            forget("", RETENTION).subscribe(nothing -> {}, this::warn);
        }
    }

    private void warn(Throwable failure) {
        if (!runtime.isClosing()) {
            LOG.warn("Could not delete unused lock names; the next sweep tries again", failure);
        }
    }

    Mono<Void> forget(String prefix, Duration unused) {
        Mono<Boolean> step = ForeignCode.<Boolean>mono(() -> backend.forgetUnused(prefix, unused))
                .single();
        return step.expand(more -> more && !runtime.isClosing() ? step : Mono.empty())
                .then()
                .onErrorMap(e -> BackendErrors.of("", e))
                .onErrorStop();
    }
}
