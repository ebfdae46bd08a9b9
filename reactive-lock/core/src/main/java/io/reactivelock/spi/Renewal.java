package io.reactivelock.spi;

import io.reactivelock.Holder;
import java.time.Duration;

/**
 * A lease that is due for renewal. Immutable and thread-safe.
 *
 * @param name the lock name
 * @param holder the holder of the lease
 * @param leaseTime how long the server keeps the lock after this renewal; the backend rounds it up to its unit
 */
public record Renewal(String name, Holder holder, Duration leaseTime) {}
