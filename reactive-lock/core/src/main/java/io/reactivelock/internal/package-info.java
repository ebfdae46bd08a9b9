/**
 * The engine of {@link io.reactivelock.LockClient}. It is not API, and changes without notice. Start reading at
 * {@code NamedLock}. Marks such as (A3) refer to the rules in {@code docs/spec.md}.
 *
 * <p>Under one monitor, {@code NamedLock} holds the waiters of a lock name, their lease, and their <i>seat</i>: the
 * client's place at the backend while it asks for the lock. Each event changes these facts, {@code decide} applies the
 * table at the top of the class, and the effects run outside the monitor.
 *
 * <h2>An acquire on Redis</h2>
 *
 * <ol>
 *   <li>{@code DefaultLockClient} checks the request.
 *   <li>{@code MonoAcquire} starts one waiter for each subscriber.
 *   <li>{@code AcquireSubscription} is that waiter. It has the holder, and the timer for its deadline.
 *   <li>{@code NamedLocks} finds or creates the object for the lock name.
 *   <li>{@code NamedLock} queues the waiter, takes a {@code Seat}, and decides to ask the backend.
 *   <li>{@code Attempt} builds the command, notes the time, and subscribes to the backend.
 *   <li>{@code RedisLockBackend} receives the command through the SPI.
 *   <li>{@code RedisLocks} encodes it.
 *   <li>{@code LockCommand} is the encoded command, and later parses its line of the reply.
 *   <li>{@code CommandBatcher} collects concurrent commands.
 *   <li>{@code CommandBatch} sends them as one call of {@code lock.lua}.
 * </ol>
 *
 * <p>The reply is a new event, {@code NamedLock.onGranted}. It creates a {@code NamedLease}, which {@code Delivery}
 * gives to the waiter.
 *
 * <h2>A cancelled acquire</h2>
 *
 * <ol>
 *   <li>{@code AcquireSubscription} marks the waiter as ended, so that no grant can claim it.
 *   <li>{@code NamedLock} removes the waiter, and leaves the seat if no other waiter needs it.
 *   <li>{@code Seat} starts a <i>compensation</i>, a request that undoes the acquire, if the backend may have a grant
 *       or a queue entry for its holder.
 *   <li>{@code ReleaseTask} sends it, and repeats it until the backend replies or the lease time has passed.
 *   <li>{@code BackendSession} chooses the call: {@code leave} for a backend with a queue, otherwise {@code release}.
 *   <li>The backend frees the lock, or removes the holder from its queue.
 * </ol>
 *
 * <p>A pending attempt pauses this path at step 3, so that the compensation cannot overtake it. Its reply or timeout is
 * a new event that resumes the path.
 *
 * <h2>Nested calls</h2>
 *
 * <p>All nested calls on a lock share one token, so the client orders their writes, as the fence does between leases.
 *
 * <ol>
 *   <li>{@code Reentries} creates a {@code Turn} for a nested call, and {@code TurnScheduler} decides when it starts.
 *   <li>A guard finds the turn through {@code KnownTurns}, by its token or its Context, and reports each write to
 *       {@code TurnWrites}.
 *   <li>{@code WriteBarrier} delays the next turn until those writes have completed.
 *   <li>If the work is a stream, {@code ReadAhead} and {@code TurnStream} prevent a deadlock with a consumer that takes
 *       the same lock.
 * </ol>
 */
@NullMarked
package io.reactivelock.internal;

import org.jspecify.annotations.NullMarked;
