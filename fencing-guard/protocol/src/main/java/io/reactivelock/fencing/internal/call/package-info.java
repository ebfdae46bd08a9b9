/**
 * Runs calls and transactions on borrowed connections, whatever a cancellation, a lost reply or the user's code does.
 * It knows no SQL of a fence: a {@code GuardTransaction.Plan} supplies the statements that begin and commit. Read the
 * table in {@code CallRunner} first. This package is not API: it changes without notice.
 *
 * <ol>
 *   <li>{@code CallRunner} borrows a session from the driver's {@code SqlPool}, and replaces one that arrives with an
 *       open transaction. {@code CallTurns} keeps the lock's next nested call waiting meanwhile.
 *   <li>{@code GuardTransaction} sends the plan's begin. {@code MonitoredSession} limits the wait for each reply.
 *   <li>The user's work gets a proxy of the connection, whose {@code RequestBarrier} tracks the running requests.
 *   <li>When the work ends, the barrier rejects further requests. After a failure or a cancellation,
 *       {@code StatementCanceller} stops a running statement.
 *   <li>{@code GuardTransaction} waits until no request is running, and commits or rolls back.
 *   <li>{@code ConnectionTemplate} releases the connection, and then signals the result.
 * </ol>
 *
 * <p>{@code Dialect} has what these steps need to know about a database, such as its error codes. {@code SchemaLocator}
 * finds the guard's tables for a session that has changed its schema, and {@code HomeSchema} keeps the setup out of
 * such a session's schema.
 *
 * <p>Transactions that wait for a lock can have all pooled connections. {@code SpareSessions} and {@code PoolOverflow}
 * then give the holder a connection outside the pool.
 */
@NullMarked
package io.reactivelock.fencing.internal.call;

import org.jspecify.annotations.NullMarked;
