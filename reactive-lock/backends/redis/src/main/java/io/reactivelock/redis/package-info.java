/**
 * Locks on Redis: {@link io.reactivelock.redis.RedisLockBackend}, over Lettuce.
 *
 * <pre>{@code
 * LockClient locks = LockClient.create(RedisLockBackend.create("redis://localhost").keyPrefix("billing"));
 * locks.withLock(LockRequest.of("order:42"), lease -> charge(order)).subscribe();
 * }</pre>
 *
 * <p>Each command runs inside a Lua script, so it is atomic. An acquire takes this path:
 *
 * <ol>
 *   <li>{@code RedisLocks} encodes it as a {@code LockCommand}.
 *   <li>{@code CommandBatcher} collects concurrent commands into a {@code CommandBatch}, which is one script call.
 *   <li>{@code lock.lua} takes a free lock itself. It passes all other cases to {@code lock-rules.lua}, which keeps its
 *       waiters with {@code queue.lua}.
 *   <li>A release hands the lock to the first waiter, and {@code RedisSignals} receives the notification.
 * </ol>
 *
 * <p>Permits take the same path through {@code RedisPermits}, {@code permits.lua} and {@code permit-rules.lua}.
 * {@code PermitLines} delays their attempts while the client's own requests use up the limit. {@code ClusterWaiters}
 * spares the checks of idle waiters in a Cluster. {@code RedisRenewals} runs {@code renew.lua} on a second connection.
 *
 * <p>If {@code EvictionPolicy} finds that the server may evict keys, each script runs inside {@code copies.lua}.
 *
 * <p>The header of each script describes its formats. Clients of different versions share a server, so stored values
 * and published messages must not change.
 */
@NullMarked
package io.reactivelock.redis;

import org.jspecify.annotations.NullMarked;
