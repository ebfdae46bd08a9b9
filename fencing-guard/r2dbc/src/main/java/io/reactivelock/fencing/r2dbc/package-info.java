/**
 * The fencing guard for PostgreSQL 13 and newer, MySQL and MariaDB, over R2DBC. It keeps the highest token of each
 * resource in the table {@code fencing_guard}, in the same database as the data.
 *
 * <pre>{@code
 * R2dbcFencingGuard guard = R2dbcFencingGuard.create(pool);
 * guard.createSchema().block(); // once at startup, or run fencing_guard.sql with a migration tool
 * LockRequest account = LockRequest.of("account:7");
 *
 * // acquire, advance, work, release; the token travels in the Reactor Context
 * guard.withLock(locks, account, lease -> readOrder().flatMap(order -> guard.update(
 *                 "UPDATE account SET balance = balance - $1 WHERE id = $2",
 *                 statement -> statement.bind("$1", order.amount()).bind("$2", 7))))
 *         .subscribe(System.out::println, Throwable::printStackTrace);
 *
 * // several statements in one transaction
 * guard.withLock(locks, account, lease -> guard.write(tx -> debit(tx).then(log(tx))))
 *         .subscribe(System.out::println, Throwable::printStackTrace);
 *
 * // at most once, even if it is retried after an unknown outcome
 * guard.withLock(locks, account, lease -> guard.writeOnce("payment:81", tx -> debit(tx).then(log(tx))))
 *         .subscribe(System.out::println, Throwable::printStackTrace);
 * }</pre>
 *
 * <p>In your own transaction, send {@code guard.check(connection)} first, outside any savepoint. {@link
 * io.reactivelock.fencing.r2dbc.R2dbcFencingGuard#enforce} makes a table reject unguarded writes from any client.
 * {@code io.reactivelock.fencing.r2dbc.tools} has simpler tools for cases that need no distributed lock, and
 * {@code io.reactivelock.fencing} describes the errors.
 */
@NullMarked
package io.reactivelock.fencing.r2dbc;

import org.jspecify.annotations.NullMarked;
