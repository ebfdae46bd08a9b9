/**
 * The parts of drivers, and of their sockets, that JDBC and R2DBC have no method for. This package is not API: it
 * changes without notice.
 */
@NullMarked
package io.reactivelock.sql.internal.drivers;

import org.jspecify.annotations.NullMarked;
