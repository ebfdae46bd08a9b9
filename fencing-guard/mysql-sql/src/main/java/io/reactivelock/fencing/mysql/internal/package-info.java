/**
 * The schema, statements and error numbers of the guards for MySQL and MariaDB, without a driver. This package is not
 * API: it changes without notice.
 *
 * <p>Calls have {@code ?} for their parameters. Names travel as hexadecimal UTF-8, so that neither the character set
 * nor the {@code sql_mode} of a session changes them.
 */
@NullMarked
package io.reactivelock.fencing.mysql.internal;

import org.jspecify.annotations.NullMarked;
