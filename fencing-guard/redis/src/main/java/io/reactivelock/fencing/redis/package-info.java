/**
 * The fencing guard for Redis keys: {@link io.reactivelock.fencing.redis.RedisFencingGuard}.
 *
 * <pre>{@code
 * RedisFencingGuard guard = RedisFencingGuard.create(connection.commands(RedisReactiveCommands.factory()));
 * guard.withLock(locks, LockRequest.of("stock:42"),
 *                 lease -> readStock().flatMap(units -> guard.set(String.valueOf(units - 1))))
 *         .block();
 * }</pre>
 */
@NullMarked
package io.reactivelock.fencing.redis;

import org.jspecify.annotations.NullMarked;
