/**
 * Connection handling that the SQL lock backends and guards share. This package is not API: it changes without notice.
 * Marks such as (G7) name rules in {@code docs/spec.md}.
 *
 * <p>A call of the PostgreSQL or MySQL lock backend takes this path:
 *
 * <ol>
 *   <li>The backend passes a {@code BackendCall} to {@code BackendConnections}, which chooses the application's pool or
 *       the {@code DedicatedConnection}.
 *   <li>{@code ConnectionTemplate} borrows a pooled connection, and releases it even if the subscriber cancels. The
 *       guards use this class too.
 *   <li>{@code ReplyTimeouts} limits the waits for the connection and for the reply.
 *   <li>After a timeout, the connection is aborted and its statement is interrupted on the server. If packets were
 *       lost, {@code IdleConnectionValidator} checks the rest of the pool.
 * </ol>
 *
 * <p>Before a framework creates a schema, {@code SchemaSite} inspects its place. {@code SchemaOwner} installs it as a
 * migration tool's user.
 *
 * <p>The subpackage {@code pools} has the code for specific JDBC pools, and {@code drivers} the code for specific
 * drivers.
 */
@NullMarked
package io.reactivelock.sql.internal;

import org.jspecify.annotations.NullMarked;
