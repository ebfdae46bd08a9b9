/**
 * Fences the transactions that an application begins and commits itself, as with Spring. Read the table in
 * {@code ApplicationTransaction} first. This package is not API: it changes without notice.
 *
 * <ol>
 *   <li>The JDBC or R2DBC wrapper gets the leases to check from {@code FencedLeases}, and the dialect classifies each
 *       SQL string as a {@code UserStatement}.
 *   <li>{@code ApplicationTransaction} runs the steps before and after the statement, and {@code TransactionTurns}
 *       orders nested lock calls.
 *   <li>The dialect's {@code TransactionFence} commits the due advances and sends the <em>entry check</em>, which marks
 *       the session so that the next holder can terminate it. Where the entry may not last, it sends a <em>commit
 *       check</em> before the commit.
 *   <li>After an error, {@code FailureAnalyzer} finds out whether a stale token was the cause.
 * </ol>
 */
@NullMarked
package io.reactivelock.fencing.internal.application;

import org.jspecify.annotations.NullMarked;
