/**
 * Runs an operation at most once without a lock, for {@code Once} and its counterparts. {@code SqlOnce} stores the
 * operation's id in the transaction of its work, with the SQL of the dialect's {@code Operations}, so that both commit
 * or neither does. It has no token of its own, but checks the fenced leases around it before the commit. This package
 * is not API: it changes without notice.
 */
@NullMarked
package io.reactivelock.fencing.internal.once;

import org.jspecify.annotations.NullMarked;
