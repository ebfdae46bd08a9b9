package io.reactivelock.pgguard;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.HolderSilence;
import io.reactivelock.vertx.VertxLease;
import io.vertx.core.Vertx;
import io.vertx.sqlclient.SqlConnection;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The holder of a guarded transaction, with the {@link HolderSilence} that its lease allows. */
final class VertxHolder {
    /** A holder with a lease that the guard does not know. */
    static final VertxHolder UNKNOWN = new VertxHolder(null, null, null);

    /** Weak, because the guard must not keep a dropped lease renewing (rule C9). */
    private final WeakReference<@Nullable VertxLease> lease;

    private final @Nullable Vertx vertx;
    private final @Nullable HolderSilence silence;

    VertxHolder(@Nullable VertxLease lease, @Nullable Vertx vertx, @Nullable HolderSilence silence) {
        this.lease = new WeakReference<>(lease);
        this.vertx = vertx;
        this.silence = silence;
    }

    /** Returns the check with the idle limit that the lease allows. */
    FenceCall limited(FenceCall check) {
        return silence == null ? check : silence.in(check);
    }

    /** Returns the time after which a later holder may end this holder's idle transaction on MySQL. */
    Duration limit(FencingGuardOptions options) {
        return silence == null ? options.idleInTransactionTimeout() : silence.limit();
    }

    /**
     * Sends keep-alive statements while the lease is valid and the transaction is open.
     *
     * @return an action that stops them earlier
     */
    Runnable startKeepAlive(SqlConnection connection) {
        if (vertx == null || silence == null || silence.signs() == 0) {
            return () -> {};
        }
        Vertx timers = vertx;
        AtomicLong left = new AtomicLong(silence.signs());
        long timer = timers.setPeriodic(silence.interval().toMillis(), id -> {
            if (!isHeld() || left.getAndDecrement() == 0) {
                timers.cancelTimer(id);
                return;
            }
            connection
                    .query(HolderSilence.SIGN)
                    .execute()
                    .map(rows -> rows.iterator().next().getBoolean(0))
                    // the connection is closed or the transaction has failed; the work gets its own error
                    .otherwise(false)
                    .onSuccess(isOpen -> {
                        if (!isOpen) {
                            timers.cancelTimer(id);
                        }
                    });
        });
        return () -> timers.cancelTimer(timer);
    }

    private boolean isHeld() {
        VertxLease held = lease.get();
        return held != null && held.isValid();
    }
}
