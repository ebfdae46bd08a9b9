/**
 * Rules for acquiring a lock inside a Spring transaction. This is normally rejected, because the lock would be released
 * before the commit.
 *
 * <p>Start with {@code BlockingTransactionPolicy} and {@code ReactiveTransactionPolicy}, which allow the safe cases,
 * based on the method's {@code DeclaredTransaction}. {@code BlockingTransactionAwareLockClient} and
 * {@code ReactiveTransactionAwareLockClient} reject the others, including programmatic calls.
 *
 * <p>A nested call for a lock that is already held is allowed, and keeps a {@code TransactionBoundLease} until the
 * transaction completes. {@code NestedCallFence} and {@code TestTransactionFence} check the token explicitly in
 * transactions that began without a fenced lease.
 */
@NullMarked
package io.reactivelock.spring.internal.transaction;

import org.jspecify.annotations.NullMarked;
