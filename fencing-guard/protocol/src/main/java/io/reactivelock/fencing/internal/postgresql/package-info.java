/**
 * The guard's dialect for PostgreSQL. It sends the calls that {@code PostgresFence} builds. Read {@code PostgresDialect}
 * first. This package is not API: it changes without notice.
 */
@NullMarked
package io.reactivelock.fencing.internal.postgresql;

import org.jspecify.annotations.NullMarked;
