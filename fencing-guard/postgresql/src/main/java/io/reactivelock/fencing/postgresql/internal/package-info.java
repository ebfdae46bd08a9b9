/**
 * Loads the guard's script for PostgreSQL, and validates the names that it can store. The calls of its routines are in
 * {@code io.reactivelock.fencing.internal.postgresql}. This package is not API: it changes without notice.
 */
@NullMarked
package io.reactivelock.fencing.postgresql.internal;

import org.jspecify.annotations.NullMarked;
