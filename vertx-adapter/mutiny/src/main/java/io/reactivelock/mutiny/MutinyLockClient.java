package io.reactivelock.mutiny;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.spi.LockBackend;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import java.time.Duration;
import java.util.function.Function;

/**
 * A {@link LockClient} for Mutiny. Thread-safe: one client can serve a whole application.
 *
 * <pre>{@code
 * MutinyLockClient locks = MutinyLockClient.create(RedisLockBackend.create("redis://localhost"));
 *
 * locks.withLock(LockRequest.of("order:42"), lease -> charge(order))
 *         .subscribe().with(System.out::println, Throwable::printStackTrace);
 * }</pre>
 *
 * <p>Each subscription is a separate attempt with a new holder and a new token, so {@code onFailure().retry()} acquires
 * again. Invalid arguments throw at call time; other errors arrive as failures.
 *
 * <p>A subscription on the context of a Vert.x event loop, such as a Quarkus request, stays there: the work is called,
 * subscribed and cancelled on that context, and all results except that of {@link #close} arrive on it. Other
 * subscriptions continue on the backend's I/O thread or the client's signal threads. Do not block any of these threads.
 * Switch to another with {@code emitOn} or {@code runSubscriptionOn}.
 */
@CheckReturnValue
public interface MutinyLockClient {
    /**
     * Creates a client with the default options.
     *
     * @param backend the store for the locks; it is closed with the client, and closes only connections that it opened
     * @return the client
     */
    static MutinyLockClient create(LockBackend backend) {
        return create(LockClient.create(backend));
    }

    /**
     * Creates a client with the given options.
     *
     * @param backend the store for the locks; it is closed with the client, and closes only connections that it opened
     * @param options the client options
     * @return the client
     */
    static MutinyLockClient create(LockBackend backend, LockClientOptions options) {
        return create(LockClient.create(backend, options));
    }

    /**
     * Creates a client over a {@link LockClient}. Use it to share one client with Reactor code.
     *
     * @param client the underlying client, which is closed with this client
     * @return the client
     * @throws IllegalStateException if the application has Hibernate Reactive, on a version of Vert.x that hides its
     *     transactions
     */
    static MutinyLockClient create(LockClient client) {
        return new ReactorLockClient(client);
    }

    /**
     * Tries once to acquire the lock, like {@link LockClient#tryAcquire}. Cancellation and failures are as for
     * {@link #acquire}.
     *
     * @param request the lock to acquire; its wait time limits the wait for the backend's reply
     * @return the lease, or a null item if the lock is already held
     */
    Uni<MutinyLease> tryAcquire(LockRequest request);

    /**
     * Acquires the lock, like {@link LockClient#acquire}. The request's wait time starts at subscription and limits the
     * wait, so you do not need {@code ifNoItem().after(..)}.
     *
     * <p>Cancelling before the item leaves no lock behind. Once the item is emitted, the subscriber owns the lease, and
     * cancelling does not release it. These operators can drop the lease on its way:
     *
     * <ul>
     *   <li>{@code emitOn()} and {@code chain()}, when they are cancelled;
     *   <li>{@code Uni.combine()}, when another source fails or emits first;
     *   <li>{@code ifNoItem()}, when its timeout expires at the same moment.
     * </ul>
     *
     * <p>A dropped lease stays held until a garbage collection finds it. Then its renewal stops, and a warning names
     * its lock. So pass the lease straight to the function that uses it, or use {@link #withLock}, which passes no
     * lease through an operator.
     *
     * <p>Fails with {@link LockTimeoutException} if the lock stays held for the whole wait time. Fails with
     * {@link LockBackendException} if the backend has a permanent failure or is still failing at the deadline, and with
     * {@link LockClientDisposedException} once the client is closed.
     *
     * @param request the lock to acquire
     * @return the lease
     */
    Uni<MutinyLease> acquire(LockRequest request);

    /**
     * Runs the work while holding the lock, like {@link LockClient#withLock}. The function is called for each
     * subscription that gets the lock. The work's item, which may be null, is emitted after the attempt to release.
     *
     * <p>Cancelling cancels the work and then releases the lock. If the lease is lost first, the work is cancelled and
     * the result fails with {@link LeaseLostException}. Failures of {@link #acquire} and of the work pass through. The
     * result also fails if the function throws or returns null.
     *
     * <p>Inside a Hibernate Reactive transaction, the call fails with {@link IllegalStateException}. It would
     * release the lock before the commit, so the next holder would read old data. It does accept a
     * {@linkplain LockRequest#reentrant() reentrant} request inside a {@code FencedSessions.write} that has checked
     * that lock. It also accepts any request in a transaction that is marked for rollback, as in a test. Changes in
     * that transaction are discarded even though the call succeeds.
     *
     * <p>The work finds the lease in its Mutiny {@link MutinyLease#current context}. That context is a copy of the
     * subscriber's, so entries that the work adds are not visible outside. It also has the entries of the Reactor
     * Context, under the same keys. A Reactor chain inside the work finds the lease only if you write these entries to
     * its context; Mutiny's converters do not.
     *
     * @param request the lock to acquire
     * @param work the work to run while the lock is held
     * @param <T> type of the item
     * @return the work's item
     */
    <T> Uni<T> withLock(LockRequest request, Function<? super MutinyLease, Uni<? extends T>> work);

    /**
     * Runs the work like {@link #withLock}, but tries only once, like {@link LockClient#tryWithLock}. If the lock is
     * already held, the function is not called.
     *
     * @param request the lock to acquire
     * @param work the work to run while the lock is held
     * @param <T> type of the item
     * @return the work's item, or a null item if the lock is already held
     */
    <T> Uni<T> tryWithLock(LockRequest request, Function<? super MutinyLease, Uni<? extends T>> work);

    /**
     * Runs work with many items while holding the lock, like {@link LockClient#withLockMany}. Items and demand pass
     * straight through, and the stream ends after the attempt to release. Otherwise it behaves like {@link #withLock}.
     *
     * @param request the lock to acquire
     * @param work the work to run while the lock is held
     * @param <T> type of the items
     * @return the work's items
     */
    <T> Multi<T> withLockMany(LockRequest request, Function<? super MutinyLease, Multi<? extends T>> work);

    /**
     * Runs the work like {@link #withLockMany}, but tries only once, like {@link LockClient#tryWithLockMany}. If the
     * lock is already held, the function is not called.
     *
     * @param request the lock to acquire
     * @param work the work to run while the lock is held
     * @param <T> type of the items
     * @return the work's items, or no items if the lock is already held
     */
    <T> Multi<T> tryWithLockMany(LockRequest request, Function<? super MutinyLease, Multi<? extends T>> work);

    /**
     * Opens the backend's connections before the first acquire, like {@link LockClient#connect}. The call is optional,
     * can be repeated and has no timeout. Fails with {@link LockBackendException}. Cancelling stops only the wait.
     *
     * @return a null item when the backend is ready
     */
    Uni<Void> connect();

    /**
     * Checks that the backend is reachable, like {@link LockClient#ping}, for health checks. Takes no lock and changes
     * nothing. Fails with {@link LockBackendException} if the backend does not reply in time. Cancelling stops only the
     * wait.
     *
     * @param within how long to wait, at least 1 ms
     * @return a null item when the backend has replied
     */
    Uni<Void> ping(Duration within);

    /**
     * Closes this client and the underlying client, like {@link LockClient#close}.
     *
     * <p>From the first subscription on, waiting acquires and later calls fail with
     * {@link LockClientDisposedException}. Held leases are lost with {@link LeaseLoss.Reason#DISPOSED} and released.
     * The call never fails and can be repeated. Cancelling stops only the wait.
     *
     * @return a null item when the releases have been answered or have timed out, and the client's timers and threads
     *     have stopped
     */
    Uni<Void> close();
}
