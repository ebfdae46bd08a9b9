package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Connection;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.postgresql.FenceCall;
import io.reactivelock.fencing.postgresql.HolderSilence;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.util.context.ContextView;

/**
 * The holder of a guarded transaction: its lease, if the Reactor Context has one, and the resulting
 * {@link HolderSilence}.
 */
public final class LeasedHolder {
    private final @Nullable HolderSilence silence;
    /** Weak, because an abandoned lease must become unreachable so that its renewals stop. (C9) */
    private final WeakReference<@Nullable Lease> lease;

    private LeasedHolder(@Nullable Lease lease, FencingGuardOptions options) {
        this.lease = new WeakReference<>(lease);
        this.silence = lease == null ? null : HolderSilence.of(lease.remaining(), options);
    }

    /** Returns the holder of the tokens. If they have several leases, the first to expire counts. */
    public static LeasedHolder of(ContextView context, Collection<FencingToken> tokens, FencingGuardOptions options) {
        return new LeasedHolder(
                tokens.stream()
                        .flatMap(token -> leaseOf(context, token).stream())
                        .min(Comparator.comparing(Lease::remaining))
                        .orElse(null),
                options);
    }

    private static Optional<Lease> leaseOf(ContextView context, FencingToken token) {
        String lock = token.lock();
        return (lock == null ? Lease.current(context) : Lease.current(context, lock))
                .filter(lease -> lease.token().holder().equals(token.holder()));
    }

    /** Returns the check with the idle timeout that the lease allows. */
    public FenceCall limited(FenceCall check) {
        return silence == null ? check : silence.in(check);
    }

    /** Returns how long the holder may block its successor: until the end of its lease, or the idle timeout. */
    public Duration limit(FencingGuardOptions options) {
        return silence == null ? options.idleInTransactionTimeout() : silence.limit();
    }

    /** Sends keep-alives while the work runs. */
    public <T> Function<Connection, Publisher<? extends T>> during(
            Function<? super Connection, ? extends Publisher<? extends T>> work) {
        if (silence == null || silence.signs() == 0) {
            return work::apply;
        }
        return connection -> Flux.<T, Disposable>using(
                () -> showLife(connection), shown -> Connections.ofWork(connection, work), Disposable::dispose);
    }

    /** Sends keep-alives while the transaction is open. */
    public Disposable showLife(Connection connection) {
        if (silence == null || silence.signs() == 0) {
            return () -> {};
        }
        return Flux.interval(silence.interval())
                .take(silence.signs())
                .onBackpressureDrop()
                .takeWhile(tick -> isHeld() && !connection.isAutoCommit())
                .concatMap(tick -> Results.toTheEnd(Results.only(
                        connection.createStatement(HolderSilence.SIGN).fetchSize(0), Boolean.class)))
                .takeWhile(isOpen -> isOpen)
                // the connection is closed or its transaction has failed, and its user gets that error
                .onErrorComplete()
                .subscribe();
    }

    private boolean isHeld() {
        Lease held = lease.get();
        return held != null && held.isValid();
    }
}
