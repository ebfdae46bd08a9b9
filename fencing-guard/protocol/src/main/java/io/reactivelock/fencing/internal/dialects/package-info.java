/**
 * The only package of the protocol that knows both databases. {@code Dialects} creates the statements that fit the
 * {@code Dialect} of a pool, so that the entry points above it need to know neither. This package is not API: it
 * changes without notice.
 */
@NullMarked
package io.reactivelock.fencing.internal.dialects;

import org.jspecify.annotations.NullMarked;
