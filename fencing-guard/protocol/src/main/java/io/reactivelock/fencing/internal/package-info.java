/**
 * The protocol of the SQL guards, for every driver and database. Labels such as E5 name the rules in
 * {@code docs/spec.md}. This package is not API: it changes without notice.
 *
 * <p>A holder can pause and lose its lease without noticing, so the database decides whether it may write. Each grant
 * of a lock has a higher <em>token</em> than the one before. Each lock has a row in the database, its <em>fence</em>,
 * with the highest token so far. A new holder <em>advances</em> the fence to its token, after which a transaction with
 * a lower token can no longer commit. One rule holds for every API: <b>an advance has its own commit, before the holder
 * reads, and every transaction begins by checking its leases.</b> The commit is separate so that a rollback cannot undo
 * the advance, and the holder's other connections can see it.
 *
 * <h2>From the grant to the SQL</h2>
 *
 * <pre>
 * lock client - GuardedLocking - SqlGuard - GuardedWrites --+
 *                                                           +-- FencedLeases - Advances - Fences - SQL
 *               a fenced pool - ApplicationTransaction -----+
 * </pre>
 *
 * <ol>
 *   <li><b>Grant.</b> {@code GuardedLocking}, in {@code fencing-guard-core}, acquires the locks of a call. Each lease
 *       carries its token, and travels with the work in the Reactor Context. Blocking code binds its leases to the
 *       thread, and the JDBC guard puts them into a Context.
 *   <li><b>Now or later.</b> If the work may do anything, as in {@code withLock}, {@code SqlGuard} advances before the
 *       work starts. If the work begins with a transaction, as in {@code lockAndWrite}, the advance is only marked as
 *       <em>due</em>. A fenced {@code DataSource} marks the leases of a thread as due at their first SQL.
 *   <li><b>Record.</b> The token's {@code TokenState}, which is in memory and serves all guards of the JVM, has one {@code Advance} for
 *       each database. It starts as {@code DUE}, and its commit makes it {@code DURABLE} or {@code UNFLUSHED}. A lease
 *       with a record in any database is <em>fenced</em>, and is due wherever it has not advanced.
 *   <li><b>Selection.</b> When a transaction begins, {@code FencedLeases} selects the tokens of the call and the fenced
 *       leases in the Context, including those of enclosing locks. {@code Advances} finds those that are due on this
 *       connection.
 *   <li><b>Opening request.</b> The dialect sends one request, which commits the due advances, begins the transaction,
 *       and checks the leases. An advance waits for the open transactions of the earlier holder, and terminates a
 *       session that stalls. {@code Advances} then records the commit. A begin with special settings follows the
 *       advance in a request of its own, and is checked with its first statement.
 *   <li><b>Check.</b> The fence must have exactly this token. The guard's own transaction <em>locks</em> the fence rows
 *       of its call, so they cannot rise before it ends. The fences of enclosing locks, and all those of an
 *       application's transaction, are <em>entered</em> instead: they are checked without a row lock, so the holder's transactions can run at the same time. On PostgreSQL, an entry holds a shared advisory lock, for which an advance waits. MySQL checks it again at the commit.
 *   <li><b>Rejection.</b> If a fence rejects the advance, the user's work has not started, so {@code GuardedLocking}
 *       acquires the locks again with a token above that fence. A later rejection reaches the caller as a
 *       {@code StaleTokenException}.
 * </ol>
 *
 * <p>There are three exceptions. A permit or a read lock never advances, because its holders would make each other
 * stale; it passes before the commit unless the fence is higher. The transactions of {@code Once} and the other tools
 * check enclosing leases only at their commit. And {@code check} and {@code write} accept a token without a record, as from another process, even
 * if it is above the fence, which they then raise in their own transaction.
 *
 * <h2>When an advance is flushed</h2>
 *
 * <p>A committed advance is visible at once, but survives a crash only after the server has <em>flushed</em> its log to
 * the disk. An advance normally waits for that, and becomes {@code DURABLE}. It skips the wait only on PostgreSQL, in
 * the opening request of a transaction that may write, on a pool that does not route to several databases, and if it is the token's first
 * advance. The transaction's own commit comes later in the log, so one flush serves both. If the transaction writes
 * nothing or rolls back, the server flushes in the background, by default within 600 ms. {@code withLock},
 * {@code advance}, statements in auto-commit, read-only transactions and MySQL always wait, and so does a guard once
 * one of its holders has needed a second pool or a replica.
 *
 * <p>A crash before the flush can lose such an advance, and the earlier holder can then overwrite what the new one has
 * read. The record therefore stays {@code UNFLUSHED}, and <b>this token never raises that fence again</b>. Its later
 * transactions require the exact token, so they fail after such a crash instead of storing the result of a stale read.
 * Before the token advances through a second pool, the first pool must confirm that its fence still has it.
 *
 * <h2>Who commits</h2>
 *
 * <p>For {@code write} and {@code lockAndWrite}, the guard owns the transaction. {@code GuardedWrites} gets its plan
 * from {@code FencedLeases}, and {@code CallRunner} runs it on a borrowed connection. With Spring or plain JDBC, the
 * application owns it, and the fenced pool tells an {@code ApplicationTransaction} of each begin, statement and commit.
 * The application could release an entry's lock unnoticed, as by returning to an earlier savepoint, so the commit repeats the check. PostgreSQL skips that if the entry has directly followed the guard's own {@code BEGIN}.
 *
 * <h2>Packages</h2>
 *
 * <p>Each package imports only from the rows below it, which {@code PackagesTest} checks. A driver's module implements
 * {@code SqlPool} and {@code SqlSession}, and knows no SQL of the guard.
 *
 * <pre>
 * this one, application, once   the entry points: the guard's methods, an application's transactions, operation ids
 * dialects                      chooses the statements of a database
 * postgresql, mysql             each database's SQL and errors
 * fence                         which tokens advance, and which a transaction checks
 * call                          connections, retries, commit and rollback
 * liveness                      the detection of dead connections
 * session, text                 one connection of any driver; the classification of an application's SQL
 * </pre>
 *
 * <p>This package also deletes old fences, in {@code FenceCleanup} and {@code AutomaticCleanup}.
 */
@NullMarked
package io.reactivelock.fencing.internal;

import org.jspecify.annotations.NullMarked;
