/**
 * The description of a fence in a table's own rows, which the SQL guards of all drivers accept. The script
 * {@code fencing_guard.sql}, which creates the guard's tables and routines on PostgreSQL, is a resource of this
 * package.
 */
@NullMarked
package io.reactivelock.fencing.postgresql;

import org.jspecify.annotations.NullMarked;
