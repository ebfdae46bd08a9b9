/**
 * The guard's dialect for PostgreSQL. Read {@code PostgresDialect} first. This package is not API: it changes without
 * notice.
 *
 * <p>{@code PostgresFences} serves the guard's own transactions, which lock the fence row. It validates the arguments
 * and returns the statements that begin and commit. {@code PostgresTransactionFence} serves an application's
 * transactions, which take a shared advisory lock instead, and sends their entry check and commit check.
 * {@code PostgresScript} joins these calls into one SQL string, and {@code PreparePolicy} chooses between bind
 * parameters and literals. The routines that compare the tokens are in {@code fencing-guard/postgresql/src/main/sql}.
 *
 * <p>Many steps rely on one property of PostgreSQL: an error aborts the whole transaction. A statement can therefore be
 * pipelined behind its check, and still writes nothing if that check fails.
 */
@NullMarked
package io.reactivelock.fencing.internal.postgresql;

import org.jspecify.annotations.NullMarked;
