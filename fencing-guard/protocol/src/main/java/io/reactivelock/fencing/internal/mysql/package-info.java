/**
 * The guard's dialect for MySQL and MariaDB, with its statements and error numbers. Read {@code MySqlDialect} first. This
 * package is not API: it changes without notice.
 *
 * <p>Calls have {@code ?} for their parameters. Names travel as hexadecimal UTF-8, so that neither the character set
 * nor the {@code sql_mode} of a session changes them.
 */
@NullMarked
package io.reactivelock.fencing.internal.mysql;

import org.jspecify.annotations.NullMarked;
