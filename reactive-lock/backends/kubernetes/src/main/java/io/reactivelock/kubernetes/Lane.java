package io.reactivelock.kubernetes;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/**
 * A queue that runs a limited number of requests at a time, and that the server can pause. Without a limit, a burst
 * opens one TLS connection for each request, and all of them time out.
 */
final class Lane {
    private final Sinks.Many<Mono<?>> queue = Sinks.many().unicast().onBackpressureBuffer();
    private final Scheduler timer;
    private final AtomicLong pausedUntil;

    Lane(int width, Scheduler timer) {
        this.timer = timer;
        pausedUntil = new AtomicLong(nanos());
        queue.asFlux().flatMap(request -> request, width).subscribe();
    }

    /**
     * Runs a request in its turn. A cancel drops a queued request. A running one keeps its place until it ends, because
     * the server still works on it, and because only its timeout reveals a silent connection.
     */
    <T> Mono<T> run(Mono<T> request) {
        return Mono.create(sink -> {
            AtomicBoolean cancelled = new AtomicBoolean();
            sink.onCancel(() -> cancelled.set(true));
            Mono<T> unlessCancelled = Mono.defer(() -> cancelled.get() ? Mono.empty() : request);
            Mono<?> turn = Mono.create(place -> endOfPause()
                    .then(unlessCancelled)
                    .materialize()
                    .subscribe(outcome -> {
                        place.success(); // first, so that a slow subscriber holds no place
                        if (outcome.getThrowable() == null) {
                            sink.success(outcome.get());
                        } else if (!cancelled.get()) {
                            sink.error(outcome.getThrowable());
                        }
                    }));
            synchronized (queue) {
                queue.tryEmitNext(turn).orThrow();
            }
        });
    }

    /** Starts no request during this time. */
    void pause(Duration time) {
        pausedUntil.accumulateAndGet(nanos() + time.toNanos(), (old, next) -> next - old > 0 ? next : old);
    }

    private Mono<Void> endOfPause() {
        return Mono.defer(() -> {
            long rest = pausedUntil.get() - nanos();
            return rest <= 0
                    ? Mono.empty()
                    : Mono.delay(Duration.ofNanos(rest), timer).then(endOfPause());
        });
    }

    private long nanos() {
        return timer.now(TimeUnit.NANOSECONDS);
    }
}
