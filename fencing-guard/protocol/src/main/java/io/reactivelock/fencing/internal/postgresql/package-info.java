/**
 * The guard's SQL and errors for PostgreSQL. The routines that compare the tokens are in
 * {@code fencing-guard/postgresql/src/main/sql}. This package is not API: it changes without notice. Read the classes
 * in this order:
 *
 * <ol>
 *   <li>{@code OpeningRequest} builds the request that commits the due advances, begins a transaction and checks its
 *       leases. {@code PostgresScript} joins these calls into one SQL string, and {@code PreparePolicy} chooses between
 *       bind parameters and literals.
 *   <li>{@code PostgresFences} serves the guard's own transactions, which lock the fence row. {@code FenceSql}
 *       has their statements, and adds the check to a user's {@code update}.
 *   <li>{@code PostgresTransactionFence} serves an application's transactions, which take a shared advisory lock
 *       instead. {@code SessionEntry} keeps that lock across the commits of a procedure.
 *   <li>{@code PostgresDialect} begins and ends transactions, and {@code PostgresErrors} translates SQLSTATEs.
 * </ol>
 *
 * <p>Many steps rely on one property of PostgreSQL: an error aborts the whole transaction. A statement can therefore be
 * pipelined behind its check, and still writes nothing if that check fails.
 *
 * <p>On R2DBC and Vert.x, a commit check and its {@code COMMIT} share one SQL string. Pgpool-II forwards that string
 * only to the primary, and leaves the transaction open on a standby, so the manual requires pinning to the primary.
 */
@NullMarked
package io.reactivelock.fencing.internal.postgresql;

import org.jspecify.annotations.NullMarked;
