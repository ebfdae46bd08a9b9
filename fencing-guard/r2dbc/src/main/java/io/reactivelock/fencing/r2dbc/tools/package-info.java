/**
 * Alternatives to a distributed lock, for data that is all in one PostgreSQL, MySQL or MariaDB database. Each tool
 * recognises the database by its {@code ConnectionFactory}, and joins the caller's transaction or opens its own.
 *
 * <pre>{@code
 * // once, even if the message is delivered again; needs the table from the guard's createSchema()
 * R2dbcFencingGuard.create(pool).createSchema()
 *         .then(Once.create(pool, "payments").run("payment:81", tx -> debit(tx).then(log(tx))))
 *         .subscribe(System.out::println, Throwable::printStackTrace);
 *
 * // one transaction at a time, for a name that has no row
 * TransactionLock.create(pool).withLock("room:7", tx -> debit(tx).then(log(tx)))
 *         .subscribe(System.out::println, Throwable::printStackTrace);
 *
 * // the next jobs that no other worker has locked
 * RowLock.create(pool).withRows(
 *                 "SELECT id FROM job WHERE done IS NULL ORDER BY id LIMIT $1 FOR UPDATE SKIP LOCKED",
 *                 select -> select.bind("$1", 10),
 *                 row -> row.get("id", Long.class),
 *                 (tx, ids) -> debit(tx).then(log(tx)))
 *         .subscribe(System.out::println, Throwable::printStackTrace);
 * }</pre>
 *
 * <p>{@link io.reactivelock.fencing.r2dbc.tools.VersionedWrite} serves rows with a version column. Use a lock and the
 * guard if the work is too long for a transaction or spans several databases.
 *
 * <p>In a tool's own transaction, the work's connection ends with the work, as it does for the guard's {@code write}.
 *
 * <p>A cancel reaches the server, so a cancelled waiter leaves the lock's queue and delays no other waiter. The
 * connection returns to its pool only after the server has handled the cancel request, so the request cannot hit
 * another statement.
 */
@NullMarked
package io.reactivelock.fencing.r2dbc.tools;

import org.jspecify.annotations.NullMarked;
