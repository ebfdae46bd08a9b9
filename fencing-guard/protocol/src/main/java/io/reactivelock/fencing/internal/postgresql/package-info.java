/**
 * The guard's dialect for PostgreSQL. It sends the calls that {@code PostgresFence} builds. Read {@code PostgresDialect}
 * first. This package is not API: it changes without notice.
 *
 * <p>{@code PostgresFences} serves the guard's own transactions, which lock the fence's row. {@code PostgresTransactionFence}
 * serves those of an application, which take a shared advisory lock instead. The routines in {@code fencing_guard.sql}
 * compare the tokens.
 *
 * <p>Many steps rely on one property of PostgreSQL: an error aborts the whole transaction. A statement can therefore
 * leave right behind its check, without a wait for the reply, and still writes nothing if that check fails.
 */
@NullMarked
package io.reactivelock.fencing.internal.postgresql;

import org.jspecify.annotations.NullMarked;
