package io.reactivelock.sql.internal;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Validates a pool's idle connections concurrently. The lock backends and the guard start it when one connection
 * appears to be dead. A failover or an expired NAT entry usually breaks the whole pool, and each dead connection would
 * otherwise cost one caller a full timeout. Thread-safe. (G14)
 *
 * <p>A test that gets no quick reply keeps its connection, so the next test borrows a different one. Validation of a
 * group of connections stops at the first test that ends quickly, even with an error, or cannot borrow a connection,
 * and at the latest after a fixed number of tests. At most one test for each group waits for the pool at a time.
 */
public final class IdleConnectionValidator {

    private static final Logger LOG = Loggers.getLogger(IdleConnectionValidator.class);

    /** How long a test may hold its connection before the next one starts alongside it. */
    private static final Duration QUICK_REPLY = Duration.ofMillis(100);

    private final Supplier<List<Test>> tests;
    private final AtomicBoolean isRunning = new AtomicBoolean();

    /** The test of one idle connection. */
    @FunctionalInterface
    public interface Test {
        /** Borrows a connection, runs the callback, sends a query, and discards the connection if it is dead. */
        Mono<?> start(Runnable onBorrowed);
    }

    public IdleConnectionValidator(Test test) {
        this(() -> List.of(test));
    }

    /**
     * Creates a validator for a pool that keeps separate groups of connections.
     *
     * @param tests returns one test for each group
     */
    public IdleConnectionValidator(Supplier<List<Test>> tests) {
        this.tests = tests;
    }

    /** Starts the validation in the background, unless it is already running. */
    public void start() {
        if (isRunning.compareAndSet(false, true)) {
            Flux.defer(() -> Flux.fromIterable(tests.get()))
                    .flatMap(test -> Mono.defer(() -> testNextConnection(test))
                            .repeat(ConnectionTemplate.MAX_DEAD_CONNECTIONS)
                            .takeWhile(isSlow -> isSlow))
                    .doFinally(end -> isRunning.set(false))
                    .subscribe();
        }
    }

    /**
     * Starts one test, and emits true if it is still running {@link #QUICK_REPLY} after it got its connection. Emits
     * false if it ends earlier, even with an error.
     */
    private static Mono<Boolean> testNextConnection(Test test) {
        Sinks.One<Boolean> isSlow = Sinks.one();
        test.start(() -> Mono.delay(QUICK_REPLY).subscribe(late -> isSlow.tryEmitValue(true)))
                .doOnError(e -> LOG.debug("An idle connection has failed its test", e))
                .onErrorComplete()
                .subscribe(null, null, () -> isSlow.tryEmitValue(false));
        return isSlow.asMono();
    }
}
