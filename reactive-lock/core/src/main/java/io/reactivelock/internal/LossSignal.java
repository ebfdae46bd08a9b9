package io.reactivelock.internal;

import io.reactivelock.LeaseLoss;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;

/**
 * The signal behind {@code Lease.lost()}: the loss, or an empty completion after a release. Subscribing and cancelling
 * take constant time, because every request of a service may subscribe to its leader's lease. Reactor's sinks copy an
 * array for each.
 */
final class LossSignal extends Mono<LeaseLoss> {
    // Guarded by this. The list is created for the first subscriber.
    private @Nullable LinkedDeque<Listener> listeners;
    private boolean ended;
    private @Nullable LeaseLoss loss;

    @Override
    public void subscribe(CoreSubscriber<? super LeaseLoss> actual) {
        Listener listener = new Listener(actual);
        actual.onSubscribe(listener);
        if (!add(listener)) {
            listener.end(loss());
        }
    }

    private synchronized @Nullable LeaseLoss loss() {
        return loss;
    }

    private synchronized boolean add(Listener listener) {
        if (ended) {
            return false;
        }
        if (listeners == null) {
            listeners = new LinkedDeque<>();
        }
        if (!listener.isCancelled()) {
            listener.node = listeners.add(listener);
        }
        return true;
    }

    private synchronized void remove(Listener listener) {
        if (listeners != null && listener.node != null) {
            listeners.remove(listener.node);
            listener.node = null;
        }
    }

    /** Signals a release. */
    void complete() {
        end(null);
    }

    /** Signals a loss. */
    void emit(LeaseLoss value) {
        end(value);
    }

    private void end(@Nullable LeaseLoss value) {
        LinkedDeque<Listener> all;
        synchronized (this) {
            ended = true;
            loss = value;
            all = listeners;
            listeners = null;
        }
        if (all != null) {
            all.copy().forEach(listener -> listener.end(value));
        }
    }

    /** Keeps a loss until its subscriber has requested it. */
    private final class Listener extends Operators.MonoSubscriber<LeaseLoss, LeaseLoss> {
        private static final String THREW = "A subscriber of Lease.lost() threw an exception";

        /** Guarded by the signal. */
        private LinkedDeque.@Nullable Node<Listener> node;

        Listener(CoreSubscriber<? super LeaseLoss> actual) {
            super(actual);
        }

        void end(@Nullable LeaseLoss result) {
            if (!isCancelled()) {
                ForeignCode.run(THREW, result == null ? actual::onComplete : () -> complete(result));
            }
        }

        @Override
        public void request(long n) {
            ForeignCode.run(THREW, () -> super.request(n));
        }

        @Override
        public void cancel() {
            super.cancel();
            LossSignal.this.remove(this);
        }
    }
}
