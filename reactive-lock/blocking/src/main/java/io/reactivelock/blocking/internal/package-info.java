/**
 * Blocking waits and thread-bound leases. This package is not API, and changes without notice.
 *
 * <p>The blocking client waits for a lease in {@code BlockingCalls}, wraps it in a {@code BoundLease}, and adds that to
 * the thread's {@code ThreadLeases}. A fenced JDBC connection reads the leases from there for each statement, and
 * records its commits in the {@code BoundLease}. If a lease is lost, {@code ThreadLeases} interrupts the thread or
 * cancels its statement. {@code Callers} decides which lease a nested call may re-enter. {@code TransactionLeases}
 * keeps a lease until the end of the transaction in which it was taken.
 *
 * <p>{@code PoolKeys}, {@code WrappedBorrow}, {@code BorrowLimit} and {@code WriteFencing} let the JDBC guard and the
 * Spring starter cooperate on pools for reads, and on pools inside wrappers and routers.
 */
@NullMarked
package io.reactivelock.blocking.internal;

import org.jspecify.annotations.NullMarked;
