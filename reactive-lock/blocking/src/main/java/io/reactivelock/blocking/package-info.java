/**
 * Locks for threads that may block. {@link io.reactivelock.blocking.BlockingLockClient} runs work on the caller's
 * thread, which can be a virtual one.
 */
@NullMarked
package io.reactivelock.blocking;

import org.jspecify.annotations.NullMarked;
