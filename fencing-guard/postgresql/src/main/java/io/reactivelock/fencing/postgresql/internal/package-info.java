/**
 * The schema, the SQL, the argument checks and the error translation of the guard for PostgreSQL, for any driver. Start
 * with {@code PostgresFence}, which builds each call. This package is not API: it changes without notice.
 */
@NullMarked
package io.reactivelock.fencing.postgresql.internal;

import org.jspecify.annotations.NullMarked;
