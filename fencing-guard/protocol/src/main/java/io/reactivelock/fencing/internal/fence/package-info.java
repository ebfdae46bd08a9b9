/**
 * Decides which tokens advance and which a transaction checks, in the same way for every database. Read the table in
 * {@code FencedLeases} first. This package is not API: it changes without notice.
 *
 * <ol>
 *   <li>{@code FencedLeases} selects the leases of a transaction. The result is a {@code GuardedWrite} if the guard
 *       owns the transaction, or a {@code Chain} if the application does.
 *   <li>{@code Advances} compares them with each token's records, and decides whether their advance must wait for the
 *       disk. It passes that decision to the dialect as a {@code Due}, and records the commit. If a pool may lead to
 *       the same database as another one, {@code FenceReader} first queries the fences.
 *   <li>The dialect sends the SQL. It implements {@code Fences} for the guard's own calls, {@code TransactionFence} for
 *       an application's transaction, {@code Operations} for operation ids, and {@code CleanupSql} for the deletion of
 *       old fences.
 *   <li>If a transaction is older than its lock, {@code SnapshotCheck} proves that it sees the advance.
 *   <li>While a transaction locks a fence, {@code KeepAlive} shows the server that its holder is not paused.
 * </ol>
 */
@NullMarked
package io.reactivelock.fencing.internal.fence;

import org.jspecify.annotations.NullMarked;
