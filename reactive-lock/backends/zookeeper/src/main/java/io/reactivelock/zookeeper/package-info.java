/**
 * The lock backend for Apache ZooKeeper, {@link io.reactivelock.zookeeper.ZooKeeperLockBackend}, which uses the
 * asynchronous API.
 *
 * <pre>{@code
 * LockClient locks = LockClient.create(ZooKeeperLockBackend.create("zk1:2181,zk2:2181,zk3:2181"));
 * locks.withLock(LockRequest.of("order:42"), lease -> charge(order)).subscribe();
 * }</pre>
 *
 * <p>A lock is a container with one ephemeral, sequential node per holder or waiter. The first node holds the lock. A
 * release deletes it, which grants the lock to the next node in the same step. Fencing tokens rise in the order of the
 * nodes. To read the code, start with the table at the top of {@code Place}.
 *
 * <p>Each waiter watches its predecessor's node. {@code LockSession} receives the event, {@code Places} finds the
 * waiter, and {@code Place.decide} applies that table. Once the waiter is first, the engine is signalled to ask again,
 * and receives the grant.
 */
@NullMarked
package io.reactivelock.zookeeper;

import org.jspecify.annotations.NullMarked;
