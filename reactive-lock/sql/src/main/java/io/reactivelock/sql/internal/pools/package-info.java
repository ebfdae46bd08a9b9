/**
 * The knowledge of JDBC pools: their kinds, the removal of a connection, and the way to a connection outside them. This
 * package is not API: it changes without notice.
 */
@NullMarked
package io.reactivelock.sql.internal.pools;

import org.jspecify.annotations.NullMarked;
