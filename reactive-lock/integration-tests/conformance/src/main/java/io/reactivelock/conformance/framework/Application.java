package io.reactivelock.conformance.framework;

import java.util.concurrent.CompletableFuture;

/**
 * One instance of an application that counts sales in the row {@code apple} of the table {@code stock}. With Hibernate,
 * that entity is cached. The locks are in Redis, behind a backend that accepts lease times of up to one day.
 */
public interface Application extends AutoCloseable {
    /** {@return whether startup has succeeded} */
    boolean isRunning();

    /** {@return the result of reading the row without a lock, which fills the cache} */
    CompletableFuture<?> read();

    /** {@return the result of one sale, in a transactional method with the lock {@code stock}} */
    CompletableFuture<?> sell();

    /** {@return the result of a direct call of the job {@code job:sell}, which makes one sale per period} */
    CompletableFuture<?> trigger();

    /** {@return whether all health checks pass} */
    boolean isHealthy();

    /** {@return whether the readiness probe passes} */
    boolean isReady();

    /** {@return the warnings and errors so far, including the failure of startup} */
    String log();

    @Override
    void close();
}
