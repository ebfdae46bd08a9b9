package io.reactivelock.operate.page;

import io.reactivelock.operate.LockOperations;
import io.reactivelock.spi.ListedPage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Timed;

/**
 * The locks of a store, or its permits. The two have separate names.
 *
 * @param kind {@code lock} or {@code permits}, as the browser names it
 */
record LockSource(String kind, LockOperations operations) {
    static final String LOCK = "lock";
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);

    /** Returns the locks, and then the permits if the store has them. */
    static List<LockSource> allOf(LockOperations operations) {
        LockSource locks = new LockSource(LOCK, operations);
        return operations
                .permits()
                .map(permits -> List.of(locks, new LockSource("permits", permits)))
                .orElse(List.of(locks));
    }

    boolean isLock() {
        return kind.equals(LOCK);
    }

    /** Returns the time in milliseconds. Only differences have a meaning. */
    long now() {
        return TimeUnit.NANOSECONDS.toMillis(operations.scheduler().now(TimeUnit.NANOSECONDS));
    }

    Mono<Long> delay(Duration time) {
        return Mono.delay(time, operations.scheduler());
    }

    Mono<LockSnapshot> inspect(String name) {
        return operations.inspect(name).map(lock -> new LockSnapshot(this, lock, now()));
    }

    /**
     * Returns the steps of a pass. A pause follows each step, so that a busy store gets fewer requests.
     *
     * @param rest the length of the pause, as a multiple of the step's round trip
     */
    Flux<ListedPage> steps(String prefix, @Nullable String cursor, int rest) {
        return step(prefix, cursor)
                .expand(last -> last.get().next() == null
                        ? Mono.empty()
                        : delay(pause(last.elapsed(), rest))
                                .then(step(prefix, last.get().next())))
                .map(Timed::get);
    }

    private Mono<Timed<ListedPage>> step(String prefix, @Nullable String cursor) {
        return Mono.defer(() -> operations.listStep(prefix, cursor)).timed(operations.scheduler());
    }

    private static Duration pause(Duration roundTrip, int rest) {
        return Duration.ofNanos(Math.clamp(roundTrip.toNanos() * rest, 1_000_000, LONGEST_PAUSE.toNanos()));
    }
}
