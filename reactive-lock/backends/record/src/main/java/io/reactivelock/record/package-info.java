/**
 * Locks in any store that can compare and set. Implement the three methods of
 * {@link io.reactivelock.record.RecordStore}, and pass the store to {@link io.reactivelock.record.RecordLockBackend}.
 *
 * <pre>{@code
 * LockClient locks = LockClient.create(new RecordLockBackend(myStore, Consistency.LINEARIZABLE));
 * locks.withLock(LockRequest.of("order:42"), lease -> charge(order)).block();
 * }</pre>
 *
 * <p>A lease expires when a waiter has seen its record unchanged for a whole lease time, on the waiter's monotonic
 * clock. A store that knows the {@link io.reactivelock.record.RecordAge age} of its records spares a new process that
 * wait.
 */
@NullMarked
package io.reactivelock.record;

import org.jspecify.annotations.NullMarked;
