/**
 * Tools for operators: see the locks of all clients, and free a lock safely.
 *
 * <pre>{@code
 * LockOperations operations = LockOperations.create(backend).guard(guard);
 *
 * operations.inspect("invoice:monthly-run")
 *         .flatMapIterable(ListedLock::holds)
 *         .map(hold -> Revocation.of("invoice:monthly-run", hold.holder(), hold.token(), "the job hangs"))
 *         .concatMap(operations::revoke)
 *         .subscribe(step -> System.out.println(step.message()), Throwable::printStackTrace);
 * }</pre>
 *
 * <p>{@link io.reactivelock.operate.LockReporter} lets a client describe itself, so that operators see an application
 * and a host next to each holder.
 */
@NullMarked
package io.reactivelock.operate;

import org.jspecify.annotations.NullMarked;
