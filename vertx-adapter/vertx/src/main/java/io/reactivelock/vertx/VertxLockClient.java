package io.reactivelock.vertx;

import io.reactivelock.LeaseLostException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.vertx.internal.VertxVersion;
import io.vertx.core.Closeable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/**
 * A {@link LockClient} for Vert.x, which returns {@link Future}s. Thread-safe: one client can serve all verticles.
 *
 * <pre>{@code
 * VertxLockClient locks = VertxLockClient.create(vertx, RedisLockBackend.create("redis://localhost"));
 *
 * Future<Receipt> receipt = locks.withLock(LockRequest.of("order:42"), lease -> charge(order));
 * }</pre>
 *
 * <p>Each call starts at once. Null arguments throw; other errors fail the future.
 *
 * <p><b>Threads.</b> Results and callbacks arrive on the caller's context. Other threads get the context of
 * {@link Vertx#getOrCreateContext()}. No call blocks, but creating a client or backend reads the system's random source
 * once.
 *
 * <p><b>Closing.</b> A future cannot be cancelled, so a call ends with its verticle, or else with the Vertx. On
 * undeploy, waiting acquires fail with {@link LockClientDisposedException} and leave no lock. Leases are lost with
 * {@link io.reactivelock.LeaseLoss.Reason#DISPOSED} and released, but {@link #withLock} keeps its lock until the work's
 * future completes. This delays the undeploy by at most {@link LockClientOptions#disposeTimeout()}, after which the
 * lease is left to expire. A lease from {@link #acquire} likewise waits for its release if the request declares
 * {@linkplain LockRequest#uncancellableWork() uncancellable work}. An unreleased lease that becomes unreachable stops
 * renewing, and a warning names its lock.
 */
public final class VertxLockClient {
    private final VertxInternal vertx;
    private final LockClient locks;
    /** The close hooks of everything that ends with this client. */
    final CloseFuture ends;

    private VertxLockClient(Vertx vertx, LockClient locks, CloseFuture ends) {
        this.ends = ends;
        this.vertx = (VertxInternal) Objects.requireNonNull(vertx, "vertx");
        this.locks = Objects.requireNonNull(locks, "locks");
    }

    /**
     * Creates a client on a backend, with the default options.
     *
     * @param vertx the Vertx that delivers the results
     * @param backend the store for the locks; it is closed with the client, and closes only connections that it opened
     * @return the client, which closes with the verticle that created it, or else with the Vertx
     */
    public static VertxLockClient create(Vertx vertx, LockBackend backend) {
        return create(vertx, backend, LockClientOptions.defaults());
    }

    /**
     * Creates a client on a backend.
     *
     * @param vertx the Vertx that delivers the results
     * @param backend the store for the locks; it is closed with the client, and closes only connections that it opened
     * @param options the options of the underlying lock client
     * @return the client, which closes with the verticle that created it, or else with the Vertx
     */
    public static VertxLockClient create(Vertx vertx, LockBackend backend, LockClientOptions options) {
        VertxVersion.require();
        Objects.requireNonNull(vertx, "vertx");
        VertxLockClient client = create(vertx, LockClient.create(backend, options));
        client.onEnd(done -> client.locks.close().subscribe(nothing -> {}, done::fail, done::succeed));
        return client;
    }

    /**
     * Creates a client over an existing lock client, and shares its connections, queues and renewals.
     *
     * @param vertx the Vertx that delivers the results
     * @param locks the shared client; closing it closes this client, but not the reverse
     * @return the client, which closes with the verticle that created it, or else with the Vertx
     */
    public static VertxLockClient create(Vertx vertx, LockClient locks) {
        VertxVersion.require();
        VertxLockClient client = new VertxLockClient(vertx, locks, new CloseFuture());
        ContextInternal creator = client.vertx.getContext();
        CloseFuture owner = creator == null ? client.vertx.closeFuture() : creator.closeFuture();
        if (!owner.add(client.ends)) {
            client.ends.close();
        }
        Disposable watch = locks.whenClosing().doOnTerminate(client.ends::close).subscribe();
        client.onEnd(done -> {
            watch.dispose();
            done.succeed();
        });
        return client;
    }

    private void onEnd(Closeable end) {
        if (!ends.add(end)) {
            // A promise here would make the JVM load a class of Vert.x 5 before the check of the version.
            end.close((result, failure) -> {});
        }
    }

    /**
     * Returns a view of this client for the work under a lease. Its requests for that lease's lock {@linkplain
     * LockRequest#reentrant() re-enter} it, and parallel ones take turns. Other requests are unchanged. Vert.x has no context
     * that belongs to one call, so the work passes this view, or the innermost lease, to the code that it calls.
     *
     * @param lease a lease of this client
     * @return a view that ends with this client
     */
    public VertxLockClient within(VertxLease lease) {
        return new VertxLockClient(
                vertx,
                new ReenteringClient(
                        locks, Objects.requireNonNull(lease, "lease").ofEngine()),
                ends);
    }

    /**
     * Tries once to acquire the lock.
     *
     * <p>Fails with {@link LockBackendException} if the backend does not reply within the wait time, and with
     * {@link LockClientDisposedException} if this client, the caller's verticle or the Vertx closes first.
     *
     * @param request the lock to acquire
     * @return the lease, or empty if the lock is already held
     */
    public Future<Optional<VertxLease>> tryAcquire(LockRequest request) {
        return call(
                request,
                hold -> locks.tryAcquire(request)
                        .map(lease -> Optional.of(hold.granted(lease)))
                        .defaultIfEmpty(Optional.empty()));
    }

    /**
     * Acquires the lock, waiting up to the request's wait time.
     *
     * <p>Fails with {@link LockTimeoutException} if the lock stays held for the whole wait time. Fails with
     * {@link LockBackendException} if the backend has a permanent failure or is still failing at the deadline. Fails
     * with {@link LockClientDisposedException} if this client, the caller's verticle or the Vertx closes first. A
     * failed call holds no lock.
     *
     * @param request the lock to acquire
     * @return the lease
     */
    public Future<VertxLease> acquire(LockRequest request) {
        return call(request, hold -> locks.acquire(request).map(hold::granted));
    }

    /**
     * Runs the work while holding the lock.
     *
     * <p>{@link #acquire Acquires} the lock, calls the function on the caller's context, and releases the lock when the
     * work's future completes. The result follows the attempt to release. Work that ends while the lease is valid
     * yields its value, even if the release fails.
     *
     * <p>If the lease is lost first, including by an undeploy or a close, the result fails at once with
     * {@link LeaseLostException}. The work's future cannot be cancelled, so long work should watch
     * {@link VertxLease#lost()} and write through a fencing guard. Failures of {@code acquire} and of the work pass
     * through, including exceptions that the function throws.
     *
     * @param request the lock to acquire
     * @param work the work to run while the lock is held
     * @param <T> type of the value
     * @return the work's value
     */
    public <T> Future<T> withLock(LockRequest request, Function<? super VertxLease, ? extends Future<T>> work) {
        Objects.requireNonNull(work, "work");
        return call(
                request,
                hold -> locks.withLock(request.uncancellableWork(), lease -> hold.work(hold.granted(lease), work)));
    }

    /**
     * Runs the work like {@link #withLock}, but tries only once. If the lock is already held, the function is not
     * called.
     *
     * @param request the lock to acquire
     * @param work the work to run while the lock is held
     * @param <T> type of the value
     * @return the work's value, or empty if the lock is already held or the value is {@code null}
     */
    public <T> Future<Optional<T>> tryWithLock(
            LockRequest request, Function<? super VertxLease, ? extends Future<T>> work) {
        Objects.requireNonNull(work, "work");
        return call(
                request,
                hold -> locks.tryWithLock(
                                request.uncancellableWork(),
                                lease -> hold.work(
                                        hold.granted(lease),
                                        granted -> work.apply(granted).map(Optional::ofNullable)))
                        .defaultIfEmpty(Optional.empty()));
    }

    /**
     * Opens the backend's connections, so that the first acquire does not spend its wait time on them. The call is
     * optional, can be repeated and has no timeout. It fails with {@link LockBackendException}; the next acquire then
     * tries to connect again.
     *
     * @return a future that completes when the backend is ready
     */
    public Future<Void> connect() {
        return call(locks.connect());
    }

    /**
     * Checks that the backend is reachable, for health checks. Takes no lock and changes nothing. Fails with
     * {@link LockBackendException} if the backend does not reply in time.
     *
     * @param within how long to wait, at least 1 ms
     * @return a future that completes when the backend has replied
     */
    public Future<Void> ping(Duration within) {
        return call(locks.ping(within));
    }

    /**
     * Closes this client.
     *
     * <p>Waiting acquires and later calls fail with {@link LockClientDisposedException}. Held leases are lost with
     * {@link io.reactivelock.LeaseLoss.Reason#DISPOSED} and released, those of {@link #withLock} after their work. The
     * client waits at most {@link LockClientOptions#disposeTimeout()} for each lease, and then leaves it to expire. The
     * call never fails and can be repeated.
     *
     * @return a future that completes after the releases, when the resources that this client opened are closed
     */
    public Future<Void> close() {
        Promise<Void> closed = vertx.getOrCreateContext().promise();
        ends.close().onComplete(ended -> closed.complete());
        return closed.future();
    }

    private Future<Void> call(Mono<Void> question) {
        Promise<Void> answered = vertx.getOrCreateContext().promise();
        question.subscribe(new PromiseSubscriber<>(answered));
        return answered.future();
    }

    private <T> Future<T> call(LockRequest request, Function<Hold<T>, Mono<T>> attempt) {
        Objects.requireNonNull(request, "request");
        Hold<T> hold = new Hold<>(
                vertx.getOrCreateContext(), request, ends, locks.options().disposeTimeout());
        return hold.begin(attempt.apply(hold));
    }
}
