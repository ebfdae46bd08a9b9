/**
 * The fencing guard for MySQL and MariaDB over R2DBC. Start with
 * {@link io.reactivelock.fencing.mysql.MySqlFencingGuard}.
 */
@NullMarked
package io.reactivelock.fencing.mysql;

import org.jspecify.annotations.NullMarked;
