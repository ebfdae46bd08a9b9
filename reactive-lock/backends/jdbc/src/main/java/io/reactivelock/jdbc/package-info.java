/**
 * The lock backend for a {@code DataSource}, {@link io.reactivelock.jdbc.JdbcLockBackend}.
 *
 * <p>This package has no lock logic and no SQL. It offers JDBC connections to the backends for PostgreSQL and MySQL,
 * through the few R2DBC methods that those backends call.
 */
@NullMarked
package io.reactivelock.jdbc;

import org.jspecify.annotations.NullMarked;
