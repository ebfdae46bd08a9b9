package io.reactivelock.spi;

import io.reactivelock.Holder;
import io.reactivelock.Permits;
import java.time.Duration;

/**
 * The arguments of one attempt to acquire a lock. Immutable and thread-safe.
 *
 * @param name the validated lock name
 * @param holder the holder that requests the lock
 * @param leaseTime how long the server keeps the grant without a renewal; the backend rounds it up to its unit
 * @param tokenAbove the value that the token must exceed, 0 or more
 * @param tokens the number of consecutive tokens to reserve, 1 or more: one for each lease that the client expects to
 *     serve from the grant. The backend may reserve fewer
 * @param permits the requested {@link LockBackend#permits() permits}, or {@link Permits#LOCK} for an exclusive lock
 */
public record AcquireCommand(
        String name, Holder holder, Duration leaseTime, long tokenAbove, int tokens, Permits permits) {
    /**
     * Creates a command for an exclusive lock.
     *
     * @param name the validated lock name
     * @param holder the holder that requests the lock
     * @param leaseTime how long the server keeps the grant without a renewal; the backend rounds it up to its unit
     * @param tokenAbove the value that the token must exceed, 0 or more
     * @param tokens the number of consecutive tokens to reserve, 1 or more: one for each waiter that may get the lock
     *     by a hand-off inside the client. The backend may reserve fewer
     */
    public AcquireCommand(String name, Holder holder, Duration leaseTime, long tokenAbove, int tokens) {
        this(name, holder, leaseTime, tokenAbove, tokens, Permits.LOCK);
    }
}
