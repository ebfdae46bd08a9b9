/**
 * The fencing guard over JDBC. {@link io.reactivelock.fencing.jdbc.JdbcFencingGuard} wraps a {@code DataSource}, so that
 * the database rejects the writes of a thread that has lost its lock.
 */
@NullMarked
package io.reactivelock.fencing.jdbc;

import org.jspecify.annotations.NullMarked;
