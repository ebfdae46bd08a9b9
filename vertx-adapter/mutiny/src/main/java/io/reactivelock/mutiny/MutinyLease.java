package io.reactivelock.mutiny;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockRequest;
import io.reactivelock.mutiny.internal.Caller;
import io.reactivelock.mutiny.internal.Contexts;
import io.smallrye.mutiny.Context;
import io.smallrye.mutiny.Uni;
import java.time.Duration;
import java.util.Optional;

/**
 * A {@link Lease} for Mutiny: one grant of a lock to one holder for a limited time. It is not bound to a thread: any
 * code with a reference may use and release it. Thread-safe.
 */
public final class MutinyLease {
    private final Lease lease;

    MutinyLease(Lease lease) {
        this.lease = lease;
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
        return lease.remaining();
    }

    /**
     * {@return whether the holder may still assume that it holds the lock} Once false, it stays false. The lease can
     * end right after this method returns true. Only a guarded write with {@link #token()} is safe from that race.
     */
    public boolean isValid() {
        return lease.isValid();
    }

    /**
     * Signals the loss of this lease, like {@link Lease#lost}.
     *
     * <p>The item is the loss, at once if the lease is already lost, or null when the lease is released. The
     * {@code Uni} never fails. Subscribing has no side effect, all subscribers get the same item, and cancelling ends
     * only that subscription. The item arrives on the subscriber's Vert.x context, or else on the client's signal
     * threads, where a slow subscriber cannot delay renewals.
     *
     * @return the loss, or null after a release
     */
    public Uni<LeaseLoss> lost() {
        return Caller.uni(caller -> lease.lost());
    }

    /**
     * Releases the lock, like {@link Lease#release}. The first subscription ends the lease, and all subscriptions get
     * the result of that release. Cancelling stops the wait for the result, but not the release.
     *
     * <p>The item is true if this release freed the lock, and false if the lease was already lost. It arrives on the
     * subscriber's Vert.x context, or else on the backend's thread. Fails with {@link LockBackendException} if the
     * backend does not reply within the request's wait time.
     *
     * @return whether the lock was held until this release
     */
    @CheckReturnValue
    public Uni<Boolean> release() {
        return Caller.uni(caller -> lease.release());
    }

    /**
     * Finds the innermost lease that {@link MutinyLockClient#withLock} put into the Mutiny context.
     *
     * @param context the subscriber's context, for example from {@code Uni.withContext}
     * @return the lease, or empty outside {@code withLock}
     */
    public static Optional<MutinyLease> current(Context context) {
        return Lease.current(Contexts.toReactor(context)).map(MutinyLease::new);
    }

    /**
     * Finds the lease for a lock name that {@link MutinyLockClient#withLock} put into the Mutiny context, even if locks
     * are nested.
     *
     * @param context the subscriber's context, for example from {@code Uni.withContext}
     * @param name the lock name
     * @return the lease, or empty if no enclosing {@code withLock} holds that name
     */
    public static Optional<MutinyLease> current(Context context, String name) {
        return Lease.current(Contexts.toReactor(context), name).map(MutinyLease::new);
    }

    @Override
    public String toString() {
        return lease.toString();
    }
}
