/**
 * The advice behind {@code @Locked}. A call to a {@code @Locked @Transactional} method takes these steps:
 *
 * <ol>
 *   <li>The proxy calls {@code LockedMethodInterceptor} before Spring's {@code TransactionInterceptor}. It delegates to
 *       the method's cached {@code BlockingLockedMethod} or {@code ReactiveLockedMethod}. For a reactive method, the
 *       remaining steps run on each subscription.
 *   <li>{@code InvocationLocks} evaluates each {@code LockNameTemplate}, and sorts the names.
 *   <li>{@code BlockingLockExecutor} or {@code ReactiveLockExecutor} acquires each lock, and binds its lease to the
 *       thread or the Reactor Context. If the caller is already in a transaction, {@code internal.transaction} may
 *       reject the call.
 *   <li>The guard advances the lock's fence in the database to the lease's token, which shuts out earlier holders. On
 *       JDBC, this is normally part of the lock's grant or is deferred to the first statement.
 *   <li>The invocation proceeds, and the transaction manager asks the pool for a connection. The pool is a proxy from
 *       {@code internal.pools}, which finds the bound lease and returns a fenced connection.
 *   <li>The method runs, and Spring commits. The fenced connection checks the token inside the transaction. If a newer
 *       holder has advanced the fence, the transaction rolls back with a {@code StaleTokenException}.
 *   <li>The executor releases the lock.
 * </ol>
 *
 * <p>At startup, {@code LockAttributeParser} validates the annotations, and {@code FencingVerifier} reports methods
 * whose lease cannot reach a fenced pool. {@code ReachableStores} tells it which stores a method calls.
 * {@code GuardResolver} selects a method's guard, at the latest on first use.
 *
 * <p>A tag such as (E2) in a comment names a rule in {@code docs/spec.md}.
 */
@NullMarked
package io.reactivelock.spring.internal.aop;

import org.jspecify.annotations.NullMarked;
