/**
 * Adapts the SQL guard's protocol to R2DBC. This package is not API: it changes without notice.
 *
 * <h2>The guard's own transactions</h2>
 *
 * <p>For calls such as {@code guard.write}, {@code R2dbcPool} checks out a connection, and {@code R2dbcSession} sends
 * the protocol's SQL. The user's callback gets a proxy whose {@code BarrierHandler} wraps each publisher in a
 * {@code TrackedRequest}, so that no statement can outlive the transaction.
 *
 * <h2>A statement on an application's connection</h2>
 *
 * <p>With Spring, the application begins and commits its transactions itself.
 *
 * <ol>
 *   <li>{@code CheckedConnections} finds the fenced leases in the Reactor Context, and {@code ConnectionAcquisition}
 *       checks out a connection.
 *   <li>{@code FencedConnectionHandler} receives the application's calls, and turns an execution into a
 *       {@code UserRequest}.
 *   <li>{@code FencedR2dbcConnection} orders the requests in a {@code RequestQueue}, and closes the connection.
 *   <li>{@code TransactionController} tracks the commit mode, and begins and ends each {@code ApplicationTransaction}.
 *       That class of the protocol commits the due advances and checks the leases at a transaction's start. It checks
 *       them again at the commit, unless the first check is known to last. The tables in
 *       {@code PostgresTransactionFence} and {@code MySqlTransactionFence} list the states.
 *   <li>A statement in a transaction then goes to the driver as a {@code TrackedRequest}.
 *   <li>A write in auto-commit becomes a {@code BufferedRequest}. {@code FencedExecution} runs it in a transaction of
 *       its own, and {@code ReplayedResult} presents its results after the commit. {@code SplitBatch} does this for
 *       each part of a batch.
 * </ol>
 *
 * <p>{@code LeasedResultsContract} tests this path on each driver, and {@code fencing-guard/tests} compares
 * it with the plain drivers. A workaround names the driver version that these tests use; others may be affected too.
 * Marks such as (E23) name rules in {@code docs/spec.md}.
 */
@NullMarked
package io.reactivelock.fencing.r2dbc.internal;

import org.jspecify.annotations.NullMarked;
