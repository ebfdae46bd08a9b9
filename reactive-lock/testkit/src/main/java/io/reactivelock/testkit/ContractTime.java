package io.reactivelock.testkit;

import io.reactivelock.LockClientOptions;
import java.time.Duration;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.test.scheduler.VirtualTimeScheduler;

/** The time source of a contract: real time, or virtual time that the test advances. */
public interface ContractTime {
    /** Returns the scheduler that serves as the clock and runs delays. */
    Scheduler scheduler();

    /** Returns the default client options, adapted to this time source. */
    LockClientOptions options();

    /**
     * Blocks until the value arrives. Virtual time advances during the wait.
     *
     * @param value the publisher to wait for; its error is rethrown
     * @param <T> type of the value
     * @return the value
     * @throws NoSuchElementException if the publisher completes empty
     * @throws IllegalStateException if the publisher does not terminate within 100 s, or 30 s of virtual time
     */
    <T> T await(Mono<T> value);

    /** Returns the current time in nanoseconds. */
    default long nanos() {
        return scheduler().now(TimeUnit.NANOSECONDS);
    }

    /** Returns real time, for a real server and clients with their default threads. */
    static ContractTime real() {
        return new ContractTime() {
            // Long enough for a busy machine, and shorter than the leases that must outlast a wait.
            private static final Duration LIMIT = Duration.ofSeconds(100);

            @Override
            public Scheduler scheduler() {
                return Schedulers.parallel();
            }

            @Override
            public LockClientOptions options() {
                return LockClientOptions.defaults();
            }

            @Override
            public <T> T await(Mono<T> value) {
                return value.blockOptional(LIMIT).orElseThrow();
            }
        };
    }

    /**
     * Returns virtual time, which advances only while a test waits.
     *
     * @param scheduler the scheduler to advance; the server must use it as its clock
     */
    static ContractTime virtual(VirtualTimeScheduler scheduler) {
        return new ContractTime() {
            @Override
            public Scheduler scheduler() {
                return scheduler;
            }

            @Override
            public LockClientOptions options() {
                return LockClientOptions.defaults().scheduler(scheduler);
            }

            @Override
            public <T> T await(Mono<T> value) {
                CompletableFuture<T> result = value.toFuture();
                for (int millis = 0; !result.isDone() && millis < 30_000; millis++) {
                    scheduler.advanceTimeBy(Duration.ofMillis(1));
                }
                if (!result.isDone()) {
                    throw new IllegalStateException("the Mono did not terminate within 30 s of virtual time");
                }
                return Mono.fromFuture(result).blockOptional().orElseThrow();
            }
        };
    }

    /**
     * Returns the shortest time for which a client sees the server keep a lease. This is the lease time minus the
     * client's drift margin, because servers may count in milliseconds or seconds.
     */
    static Duration atLeast(Duration leaseTime) {
        return leaseTime.minus(leaseTime.dividedBy(50)).minusMillis(5);
    }
}
