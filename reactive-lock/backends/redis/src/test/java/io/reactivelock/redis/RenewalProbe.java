package io.reactivelock.redis;

import static io.reactivelock.Waiting.PATIENCE;

import io.reactivelock.Lease;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Watches the renewals of leases from outside. */
final class RenewalProbe {
    private RenewalProbe() {}

    /** Waits for the next successful renewal. A lost lease fails at once, so that it does not look like a hang. */
    static void await(Lease lease) {
        Mono<String> ended = lease.lost().map(String::valueOf).defaultIfEmpty("released");
        next(lease)
                .or(ended.flatMap(reason -> Mono.error(new AssertionError("the lease has ended: " + reason))))
                .timeout(PATIENCE, Mono.error(() -> new AssertionError("no renewal within " + PATIENCE)))
                .block();
    }

    /** Completes with the next renewal that is answered. */
    static Mono<Void> next(Lease lease) {
        AtomicReference<Duration> last = new AtomicReference<>(lease.remaining());
        return until(() -> {
            Duration now = lease.remaining();
            return now.compareTo(last.getAndSet(now)) > 0;
        });
    }

    /** Polls until the condition holds. */
    static Mono<Void> until(BooleanSupplier condition) {
        return Mono.fromSupplier(condition::getAsBoolean)
                .filter(met -> met)
                .repeatWhenEmpty(polls -> polls.delayElements(Duration.ofMillis(5), Schedulers.boundedElastic()))
                .then();
    }
}
