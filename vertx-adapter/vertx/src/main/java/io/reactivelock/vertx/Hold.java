package io.reactivelock.vertx;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.LockRequest;
import io.vertx.core.Closeable;
import io.vertx.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextInternal;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.SignalType;
import reactor.core.scheduler.Schedulers;

/**
 * One client call, from its start until its lease ends. A future cannot be cancelled, so the call ends when its context
 * or its client closes. Both reference this object until then. It therefore must not keep the lease, or a result that
 * contains it, reachable: a lease that the caller dropped would be renewed forever (rule C9).
 */
final class Hold<T> implements Closeable {
    private final ContextInternal context;
    private final String lockName;
    private final boolean awaitsRelease;
    private final CloseFuture client;
    private final Duration disposeTimeout;

    /** The pending result, or null once it has completed. */
    private volatile @Nullable PromiseSubscriber<T> call;

    private volatile @Nullable WeakReference<VertxLease> lease;
    /** A strong reference to the lease while its work runs, because the work itself may keep none. */
    private volatile @Nullable VertxLease working;

    /** Completes when the call has its result. For a call with work, that follows the work and the release. */
    private final Promise<Void> finished = Promise.promise();

    /** Completes when the lease is released or lost. */
    private final Promise<Void> leaseEnded = Promise.promise();

    /** Whether the call has succeeded. For a call without work, the caller then owns the lease. */
    private volatile boolean isDelivered;

    /** A close sets this and then reads {@link #working}. The work does the reverse, so one of them sees the other. */
    private volatile boolean isEnding;

    Hold(ContextInternal context, LockRequest request, CloseFuture client, Duration disposeTimeout) {
        this.context = context;
        this.lockName = request.name();
        this.awaitsRelease = request.hasUncancellableWork();
        this.client = client;
        this.disposeTimeout = disposeTimeout;
    }

    /** Starts the call. A rejected call fails without a context, because a closed Vertx cannot run listeners. */
    Future<T> begin(Mono<T> attempt) {
        Promise<T> result = context.promise();
        PromiseSubscriber<T> answer = new PromiseSubscriber<>(result) {
            @Override
            protected void hookFinally(SignalType end) {
                isDelivered = result.future().succeeded();
                answered();
            }
        };
        call = answer;
        if (client.add(this)) {
            if (context.closeFuture().add(this)) {
                attempt.publishOn(Schedulers.fromExecutor(this::onNewStack)).subscribe(answer);
                return result.future();
            }
            client.remove(this);
        }
        return Future.failedFuture(new LockClientDisposedException(lockName));
    }

    /**
     * Keeps a result from completing its future on the current stack. A store in memory replies at once, so nested calls
     * or a loop would overflow that stack. The future itself moves a result from another thread to the context. (G17)
     */
    private void onNewStack(Runnable result) {
        if (context.inThread()) {
            context.runOnContext(nothing -> result.run());
        } else {
            result.run();
        }
    }

    /** Drops the result, and removes the close hooks if the call got no lease. */
    private void answered() {
        call = null;
        working = null;
        if (lease == null) {
            untie();
        }
        finished.tryComplete();
    }

    /**
     * Attaches the lease to this call. During a close, one call's release can hand the lock to another call that is
     * also closing. Such a lease is ended at once.
     */
    VertxLease granted(Lease grant) {
        VertxLease granted = new VertxLease(context, grant, () -> {
            untie();
            leaseEnded.tryComplete();
        });
        lease = new WeakReference<>(granted);
        if (isClosed()) {
            end(granted);
        }
        return granted;
    }

    private boolean isClosed() {
        return client.isClosed() || context.closeFuture().isClosed();
    }

    /** Runs the work in a new task of the context, unless the lease was lost in the meantime. (G17) */
    Mono<T> work(VertxLease granted, Function<? super VertxLease, ? extends Future<T>> work) {
        return Mono.create(sink -> context.runOnContext(nothing -> {
            if (!granted.ofEngine().isValid()) {
                sink.success(); // the engine reports the loss
                return;
            }
            working = granted;
            if (isEnding) {
                sink.error(new LockClientDisposedException(lockName));
                return;
            }
            try {
                Objects.requireNonNull(work.apply(granted), "the work returned no future")
                        .andThen(ended -> releaseIfLost(granted.ofEngine()))
                        .onComplete(sink::success, sink::error);
            } catch (Throwable e) {
                sink.error(e);
            }
        }));
    }

    /** After a loss, the call has already failed, and has left the lock in the store for the running work. (C13) */
    private static void releaseIfLost(Lease lease) {
        if (!lease.isValid()) {
            lease.release().onErrorComplete().subscribe(); // only the work's own release can have failed
        }
    }

    private void untie() {
        client.remove(this);
        context.closeFuture().remove(this);
    }

    /** Ends the call because its context or client is closing. */
    @Override
    public void close(Completable<Void> done) {
        WeakReference<VertxLease> granted = lease;
        VertxLease held = granted == null ? null : granted.get();
        if (held != null) {
            end(held).onComplete(answered -> done.succeed());
            return;
        }
        PromiseSubscriber<T> waiting = call;
        if (waiting != null) {
            waiting.promise.tryFail(new LockClientDisposedException(lockName));
            waiting.cancel();
        }
        done.succeed();
    }

    /**
     * Fails the pending result and ends the lease. Running work gets a lost lease, and a waiting caller a disposed
     * client. The result fails first, so that work which ends because of the loss is not reported as a success.
     */
    private Future<@Nullable Void> end(VertxLease held) {
        isEnding = true;
        boolean isWorking = working != null;
        PromiseSubscriber<T> waiting = call;
        if (waiting != null) {
            waiting.promise.tryFail(
                    isWorking ? new LeaseLostException(held.disposed()) : new LockClientDisposedException(lockName));
        }
        if (isWorking) {
            return held.abandonAfter(finished.future(), disposeTimeout);
        }
        boolean isOwned =
                waiting == null ? isDelivered : waiting.promise.future().succeeded();
        return awaitsRelease && isOwned
                ? held.abandonAfter(leaseEnded.future().compose(ended -> held.release()), disposeTimeout)
                : held.abandon(disposeTimeout);
    }
}
