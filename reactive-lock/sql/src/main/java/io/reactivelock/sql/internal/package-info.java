/**
 * Connection handling that the SQL backends and guards share: loans, reply timeouts and the reading of errors. The
 * package {@code pools} knows the JDBC pools, and {@code drivers} the parts of drivers that have no standard method.
 * This package is not API: it changes without notice.
 */
@NullMarked
package io.reactivelock.sql.internal;

import org.jspecify.annotations.NullMarked;
