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
 * Tests the idle connections of a pool side by side, after one of its connections has lost packets. A failover or a
 * forgotten flow kills them all, and the callers would otherwise find them one after another. Thread-safe. (G14)
 *
 * <p>Each test keeps its connection, so that the next test gets another one. The first quick answer ends the series. At
 * most one test of a series waits for the pool at a time.
 */
public final class IdleConnectionValidator {

    private static final Logger LOG = Loggers.getLogger(IdleConnectionValidator.class);

    /** A connection that has not answered after this time is left to its test, and the next one is borrowed. */
    private static final Duration QUICK = Duration.ofMillis(100);

    private final Supplier<List<Test>> series;
    private final AtomicBoolean isRunning = new AtomicBoolean();

    /** The test of one idle connection. */
    @FunctionalInterface
    public interface Test {
        /** Borrows a connection, runs the callback, sends a statement, and gives up a dead connection. */
        Mono<?> start(Runnable hasBorrowed);
    }

    public IdleConnectionValidator(Test test) {
        this(() -> List.of(test));
    }

    /**
     * @param series returns a test for each group of connections that the pool keeps apart
     */
    public IdleConnectionValidator(Supplier<List<Test>> series) {
        this.series = series;
    }

    /** Starts the tests unless they are running. */
    public void start() {
        if (isRunning.compareAndSet(false, true)) {
            Flux.defer(() -> Flux.fromIterable(series.get()))
                    .flatMap(test -> Mono.defer(() -> next(test))
                            .repeat(ConnectionTemplate.MOST_DEAD)
                            .takeWhile(isSlow -> isSlow))
                    .doFinally(end -> isRunning.set(false))
                    .subscribe();
        }
    }

    /** Starts one test, and emits whether its connection has failed to answer quickly. */
    private static Mono<Boolean> next(Test test) {
        Sinks.One<Boolean> isSlow = Sinks.one();
        test.start(() -> Mono.delay(QUICK).subscribe(late -> isSlow.tryEmitValue(true)))
                .doOnError(e -> LOG.debug("An idle connection has failed its test", e))
                .onErrorComplete()
                .subscribe(null, null, () -> isSlow.tryEmitValue(false));
        return isSlow.asMono();
    }
}
