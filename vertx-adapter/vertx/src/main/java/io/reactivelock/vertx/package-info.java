/**
 * Locks for Vert.x, with results as {@code Future}s on the caller's context.
 *
 * <p>{@link io.reactivelock.vertx.VertxLockClient} and {@link io.reactivelock.vertx.VertxLease} wrap the client of
 * {@code io.reactivelock}, and use its {@code LockRequest}, {@code FencingToken} and exceptions.
 *
 * <pre>{@code
 * VertxLockClient locks = VertxLockClient.create(vertx, RedisLockBackend.create("redis://localhost"));
 *
 * // scoped: acquire, work, release
 * locks.withLock(LockRequest.of("order:42"), lease -> charge(order))
 *         .onFailure(Throwable::printStackTrace);
 *
 * // manual: you release the lease
 * locks.acquire(LockRequest.of("order:43"))
 *         .compose(lease -> charge(order).eventually(lease::release))
 *         .onFailure(Throwable::printStackTrace);
 * }</pre>
 *
 * <p>A future cannot be cancelled. Instead, {@code LockRequest.waitTime} limits the wait. Closing the client or
 * undeploying the calling verticle ends waiting acquires and releases held leases, but {@code withLock} first waits for
 * its work.
 *
 * <p>Work that continues after its lease was lost must not write. {@code VertxFencingGuard}, in the artifact
 * {@code vertx-adapter-pg-guard}, makes PostgreSQL reject such writes.
 *
 * <p>{@link io.reactivelock.vertx.VertxEventLoops} lets Lettuce run on the event loops of Vert.x.
 */
@NullMarked
package io.reactivelock.vertx;

import org.jspecify.annotations.NullMarked;
