/**
 * The fencing guard over JDBC. {@link io.reactivelock.fencing.jdbc.JdbcFencingGuard} wraps a {@code DataSource}, so that
 * the database rejects the writes of a thread that has lost its lock.
 *
 * <p>The other classes are internal. An application's statement takes this path, on the application's thread:
 *
 * <ol>
 *   <li>{@code ConnectionProxy} intercepts the JDBC call, and {@code FencedConnection} takes the connection's lock.
 *   <li>{@code StatementRunner} gets the leases from {@code ConnectionLeases}, and classifies the SQL.
 *       {@code FencedDatabase} marks the advance of a new lease as due, so that it commits ahead of the statement.
 *   <li>{@code TransactionController}, which owns the connection's transaction state, begins a transaction if needed.
 *   <li>{@code FencedTransaction} waits for the steps of the driver-independent {@code ApplicationTransaction}, and calls
 *       the driver. {@code StatementCanceller} cancels that call if a lease is lost.
 *   <li>{@code ResultPreserver} keeps the result intact if the guard has to commit right after the statement.
 * </ol>
 *
 * <p>The tables in {@code PostgresTransactionFence} and {@code MySqlTransactionFence} say when a commit is checked.
 *
 * <p>The guard's own SQL goes through {@code JdbcSession}, whose {@code StatementQueue} runs it in order. For
 * {@code JdbcFencingGuard.write}, {@code JdbcPool} borrows the connection, and the callback gets a
 * {@code WorkConnection}.
 */
@NullMarked
package io.reactivelock.fencing.jdbc;

import org.jspecify.annotations.NullMarked;
