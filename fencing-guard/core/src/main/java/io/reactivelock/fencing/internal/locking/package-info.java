/**
 * The reactive sequence that acquires locks and advances their fences, for all guards, APIs and annotations. Read
 * {@code GuardedLocking} first. This package is not API: it changes without notice.
 *
 * <ol>
 *   <li>{@code GuardedLocking} acquires the locks of one call in their order, through the {@code withLock} of the
 *       caller's API.
 *   <li>It advances their fences through {@code LockFence}, its view of a guard. With {@code advancingFirst}, they
 *       commit before the work starts. With {@code beginningWithTransaction}, it only marks them as due, and the work's
 *       transaction commits them in its opening request. A nested call of a held lock never leaves its advance to a
 *       transaction.
 *   <li>If a fence rejects an advance, it releases all locks, and {@code GrantRetry} requests a token above that fence.
 *   <li>It runs the work, and releases the locks together. {@code RolledBackWrites} fails a call whose write was
 *       silently rolled back, and {@code CancelledWork} records a cancellation, so that the guard does not warn of its
 *       effects.
 * </ol>
 *
 * <p>Blocking work must run on its caller's thread, so it has its own sequence in {@code LeaseAcquisition}. The tour of
 * {@code io.reactivelock.fencing.internal} follows a token from here to the SQL.
 */
@NullMarked
package io.reactivelock.fencing.internal.locking;

import org.jspecify.annotations.NullMarked;
