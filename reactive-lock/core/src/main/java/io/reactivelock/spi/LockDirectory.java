package io.reactivelock.spi;

import java.util.Optional;
import reactor.core.publisher.Mono;

/**
 * An optional capability of a {@link LockBackend}: the holders and waiters of all clients, for operators. No client
 * calls it to take or keep a lock. See {@link LockBackend#directory()}. The rules of {@code LockBackend} apply here
 * too.
 *
 * <p>A revoked holder works on until it notices. Applications therefore use {@code LockOperations}, which fences the
 * holder off first.
 */
public interface LockDirectory {
    /**
     * Reads the holders and waiters of one lock, without changing anything.
     *
     * @param name the validated lock name
     * @return the lock, or empty if it is neither held nor awaited
     */
    Mono<ListedLock> inspect(String name);

    /** {@return the list of all locks, or empty if the store can only look up names} The result never changes. */
    Optional<LockListing> listing();

    /**
     * Atomically takes a grant from its holder, if the holder still has it with this token. From then on, the holder's
     * renewals answer {@link RenewalResult.Lost}, and its release answers false.
     *
     * <p>The lock stays taken by the hold's {@link ListedHold#standIn() stand-in}, with the same token, at least until
     * the lease would have ended. It then becomes free like the lock of a dead holder. The call is idempotent.
     *
     * @param name the validated lock name
     * @param hold a hold that {@link #inspect} reported, revoked or not
     * @return true if the stand-in has the grant, or false if the grant has ended; never empty
     */
    Mono<Boolean> revoke(String name, ListedHold hold);

    /**
     * Frees a revoked grant, and passes the lock to the next waiter. The call has no effect on a grant that was not
     * revoked. It is idempotent.
     *
     * @param name the validated lock name
     * @param hold a hold that {@link #inspect} reported, before or after the revocation
     * @return a {@code Mono} that completes when the hold's stand-in has no grant
     */
    Mono<Void> release(String name, ListedHold hold);
}
