/**
 * The protocol of the SQL guards. A {@code Dialect} knows one database, a {@code SqlSession} knows one client library,
 * and neither knows the other. Read {@code CallRunner} first. This package is not API: it changes without notice.
 *
 * <p>A holder can pause and lose its lease without noticing, so the database decides whether it may write. Each
 * resource has a row there, the <em>fence</em>, with the highest token so far. A new holder <em>advances</em> the fence
 * to its token, and a transaction with a lower token can no longer commit. This package keeps each check and its writes
 * in one transaction, whatever a cancel, a lost reply or the user's code does.
 *
 * <p>The guard begins and commits some transactions itself. {@code SqlGuard} takes such a call, {@code CallRunner}
 * borrows the connection, and {@code GuardTransaction} runs the user's work. That work gets only a {@code Handle},
 * whose {@code RequestBarrier} refuses late statements. {@code SqlOnce} takes the same path with an operation id.
 *
 * <p>An application begins and commits the other transactions, as with Spring. {@code AdvanceRegistry} knows the tokens
 * that they must present, {@code FencedLeases} finds their leases, {@code ApplicationTransaction} takes the steps around
 * each statement, and {@code TransactionFence} has the SQL. Such a transaction <em>enters</em> its resources: it marks its
 * session, so that the next holder can find and end it.
 *
 * <p>Both paths send the guard's statements through a {@code MonitoredSession}. A user's statement has no timeout, so the package
 * {@code liveness} finds the connections that have died in silence. It imports only {@code session}, which has one
 * connection of any driver. That package and {@code text}, which reads an application's SQL, import nothing else of the
 * protocol. Labels such as E5 name the rules in {@code docs/spec.md}.
 */
@NullMarked
package io.reactivelock.fencing.internal;

import org.jspecify.annotations.NullMarked;
