/**
 * Loads the guard's script for PostgreSQL. The calls of its routines are in
 * {@code io.reactivelock.fencing.internal.postgresql}. This package is not API: it changes without notice.
 */
@NullMarked
package io.reactivelock.fencing.postgresql.internal;

import org.jspecify.annotations.NullMarked;
