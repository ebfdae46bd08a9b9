package io.reactivelock.micrometer;

import io.micrometer.observation.ObservationRegistry;
import io.reactivelock.LockClient;
import java.util.Objects;

/**
 * Decorator that adds Micrometer observations to a lock client, so that traces show the wait and the work under a lock.
 * Thread-safe.
 *
 * <p>Each acquire is observed as {@link LockObservationDocumentation#ACQUIRE} and each lease as
 * {@link LockObservationDocumentation#HOLD}. The parent of both is the observation in the subscriber's Reactor Context
 * (under the key of {@code ObservationThreadLocalAccessor}), or else the subscribing thread's current observation.
 * Backend calls are children of the acquire. The work of {@code withLock} and its variants is a child of the hold. A
 * lease from {@code acquire} or {@code tryAcquire} is observed until it is released or lost, but its hold has no
 * children.
 *
 * <p>Values, errors, cancellation, threads and lease ownership are unchanged. Exceptions from handlers are logged and
 * otherwise ignored.
 */
public final class LockObservations {
    private LockObservations() {}

    /**
     * Returns an observed client that uses the default convention.
     *
     * @param locks the client to observe; closing the result closes it
     * @param registry the observation registry. With {@link ObservationRegistry#NOOP}, {@code locks} itself is
     *     returned. While the registry has no handlers, calls are not observed
     * @return the observed client
     */
    public static LockClient observe(LockClient locks, ObservationRegistry registry) {
        return observe(locks, registry, LockObservationConvention.DEFAULT);
    }

    /**
     * Returns an observed client that uses the given convention.
     *
     * @param locks the client to observe; closing the result closes it
     * @param registry the observation registry. With {@link ObservationRegistry#NOOP}, {@code locks} itself is
     *     returned. While the registry has no handlers, calls are not observed
     * @param convention the names and key values; a custom convention overrides a global convention of the registry
     * @return the observed client
     */
    public static LockClient observe(
            LockClient locks, ObservationRegistry registry, LockObservationConvention convention) {
        Objects.requireNonNull(locks, "locks");
        Objects.requireNonNull(convention, "convention");
        return Objects.requireNonNull(registry, "registry") == ObservationRegistry.NOOP
                ? locks
                : new ObservedLockClient(locks, new LockInstrumentation(registry, convention));
    }
}
