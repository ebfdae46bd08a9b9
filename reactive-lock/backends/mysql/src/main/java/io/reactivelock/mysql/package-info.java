/**
 * The lock backend for MySQL and MariaDB, {@link io.reactivelock.mysql.MySqlLockBackend}, which uses R2DBC.
 *
 * <pre>{@code
 * MySqlLockBackend backend = MySqlLockBackend.create(pool);
 * LockClient locks = LockClient.create(backend);
 * backend.createSchema()
 *         .then(locks.withLock(LockRequest.of("order:42"), lease -> charge(order)))
 *         .subscribe();
 * }</pre>
 *
 * <p>A free lock takes one plain statement to acquire and one to release. The SQL resources in this package define the
 * tables, and the procedures for all other cases.
 */
@NullMarked
package io.reactivelock.mysql;

import org.jspecify.annotations.NullMarked;
