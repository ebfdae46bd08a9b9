/**
 * Locks for threads that may block. Start with {@link io.reactivelock.blocking.BlockingLockClient}, which runs work on
 * the calling platform or virtual thread. {@link io.reactivelock.blocking.HeldLock} supports try-with-resources, and
 * gives access to the current thread's leases.
 */
@NullMarked
package io.reactivelock.blocking;

import org.jspecify.annotations.NullMarked;
