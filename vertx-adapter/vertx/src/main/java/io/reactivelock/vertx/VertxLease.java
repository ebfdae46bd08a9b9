package io.reactivelock.vertx;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LeaseLoss.Reason;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockRequest;
import io.reactivelock.vertx.internal.EngineLeases;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.PromiseInternal;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Lease} for Vert.x. Any verticle with a reference may use and release it. The lease ends when the verticle
 * that acquired it is undeployed, and its renewal stops once it is unreachable. Thread-safe.
 */
public final class VertxLease {
    static {
        EngineLeases.provide(VertxLease::ofEngine);
    }

    private final ContextInternal context;
    private final Lease lease;
    private final Promise<@Nullable LeaseLoss> lost;

    /** Runs {@code ended} on the thread that ends the lease, which may not belong to the context. */
    VertxLease(ContextInternal context, Lease lease, Runnable ended) {
        this.context = context;
        this.lease = lease;
        this.lost = context.promise();
        lease.lost().doOnTerminate(ended).subscribe(new PromiseSubscriber<>(lost));
    }

    /** {@return the lock name} */
    public String name() {
        return lease.name();
    }

    /** {@return the group under which observers count this lock} See {@link LockRequest#group}. */
    public String group() {
        return lease.group();
    }

    /** {@return the fencing token of this grant} Renewal does not change it. */
    public FencingToken token() {
        return lease.token();
    }

    /** {@return the holder that identifies this grant in the backend} See {@link Lease#backendHolder}. */
    public Holder backendHolder() {
        return lease.backendHolder();
    }

    /**
     * {@return how long the lease stays valid without a renewal, or zero if it is invalid} See {@link Lease#remaining}.
     */
    public Duration remaining() {
        return isLost() ? Duration.ZERO : lease.remaining();
    }

    /**
     * {@return whether the holder may still assume that it holds the lock} Once false, it stays false. See
     * {@link Lease#isValid}.
     */
    public boolean isValid() {
        return lease.isValid() && !isLost();
    }

    /**
     * Returns a future that signals the loss of this lease.
     *
     * <p>The future completes with the loss, at once if the lease is already lost, or with {@code null} when the lease
     * is released. It never fails. Each call returns a new future on the caller's context. Waiting for the future keeps
     * the lease reachable, and therefore renewed.
     *
     * @return the loss, or null after a release
     */
    public Future<@Nullable LeaseLoss> lost() {
        PromiseInternal<@Nullable LeaseLoss> result = caller().promise();
        lost.future().onSuccess(loss -> tell(result, loss));
        return result.future();
    }

    /** Not static, so that a listener of {@link #lost()} keeps this lease reachable (rule C9). */
    private void tell(Promise<@Nullable LeaseLoss> listener, @Nullable LeaseLoss loss) {
        listener.tryComplete(loss);
    }

    /**
     * Releases the lock. From this call on, {@link #isValid()} is false and no renewal is sent.
     *
     * <p>Completes on the caller's context: with true if this release freed the lock, and with false if the lease was
     * already lost. A repeated call returns the result of the first. Fails with {@link LockBackendException} if the
     * backend does not reply within the request's wait time. The lock is then free at most one lease time after its
     * last renewal.
     *
     * @return whether the lock was held until this release
     */
    public Future<Boolean> release() {
        Promise<Boolean> result = caller().promise();
        lease.release().map(held -> held && !isLost()).subscribe(new PromiseSubscriber<>(result));
        return result.future();
    }

    Lease ofEngine() {
        return lease;
    }

    private boolean isLost() {
        return lost.future().succeeded() && lost.future().result() != null;
    }

    private ContextInternal caller() {
        return context.owner().getOrCreateContext();
    }

    /** Returns the loss to report when the context or the client closes. */
    LeaseLoss disposed() {
        return new LeaseLoss(name(), token(), Reason.DISPOSED, Duration.ZERO, null);
    }

    /**
     * Ends the lease because its context or client is closing.
     *
     * @param timeout how long to wait for the reply to the release
     * @return a future that succeeds when the release has succeeded, failed or timed out
     */
    Future<@Nullable Void> abandon(Duration timeout) {
        reportDisposal();
        return release()
                .timeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .transform(answered -> Future.succeededFuture());
    }

    /**
     * Like {@link #abandon}, for a lease whose work is running. The holder learns of the loss at once, but the lock
     * stays taken, because the next holder would run beside that work. (C13)
     *
     * @param released completes when the work has ended and released the lock
     * @param timeout how long to wait for that; the lease is then left to expire
     */
    Future<@Nullable Void> abandonAfter(Future<?> released, Duration timeout) {
        reportDisposal();
        return released.timeout(timeout.toMillis(), TimeUnit.MILLISECONDS).transform(wait -> {
            if (wait.failed()) {
                leaveToExpire();
            }
            return Future.succeededFuture();
        });
    }

    /** A nested lease only ends its turn, because the outer lease may belong to a verticle that keeps running. */
    private void leaveToExpire() {
        if (lease.isReentry()) {
            lease.release().subscribe();
        } else {
            lease.holdAtMostFor(lease.remaining());
        }
    }

    private void reportDisposal() {
        if (lease.isValid()) {
            lost.tryComplete(disposed());
        }
    }

    @Override
    public String toString() {
        return lease.toString();
    }
}
