package io.reactivelock.sql.internal;

import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.util.context.Context;

/**
 * A {@link ConnectionTemplate}'s request for a connection, which its call abandons if it ends first. Thread-safe. (G7)
 *
 * <p>An abandoned request is not cancelled, but sends its {@link Withdrawal}. If it stays in a queue nevertheless, as in
 * a Vert.x pool, it no longer refers to its call. A connection that still arrives is released unused.
 */
final class ConnectionRequest<B extends Borrowed> implements CoreSubscriber<B> {
    /** The call that waits for the connection. */
    interface Waiter<B> {
        void onAcquired(B connection);

        void onAcquireError(Throwable error);
    }

    private final Withdrawal withdrawal = new Withdrawal();
    private volatile @Nullable Waiter<B> waiter;
    private volatile Context context;
    private volatile boolean hasConnection;

    ConnectionRequest(Waiter<B> waiter, Context context) {
        this.waiter = waiter;
        this.context = withdrawal.putInto(ConnectionTemplate.exempt(context));
    }

    /** Forgets the call, and leaves the source's queue if that is safe. */
    void abandon() {
        waiter = null;
        context = withdrawal.putInto(ConnectionTemplate.exempt(Context.empty()));
        withdrawal.send();
    }

    @Override
    public Context currentContext() {
        return context;
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(B connection) {
        hasConnection = true;
        Waiter<B> call = waiter;
        if (call == null) {
            connection.release(Context.empty(), () -> {});
        } else {
            call.onAcquired(connection);
        }
    }

    @Override
    public void onError(Throwable error) {
        Waiter<B> call = waiter;
        if (call != null) {
            call.onAcquireError(error);
        }
    }

    @Override
    public void onComplete() {
        if (!hasConnection) {
            onError(new IllegalStateException("the ConnectionFactory completed without a connection"));
        }
    }
}
