package io.reactivelock.internal;

import io.reactivelock.LeaseLoss;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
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
        Listener listener = new Listener(this, actual);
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
        if (!listener.isOver()) {
            listener.node = listeners.add(listener);
        }
        return true;
    }

    private synchronized void remove(Listener listener) {
        if (listeners != null && listener.node != null) {
            listeners.remove(listener.node);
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

    private static final class Listener implements Subscription {
        private static final int IDLE = 0;
        private static final int REQUESTED = 1;
        /** The loss has arrived, but the subscriber has not requested it. */
        private static final int LOST = 2;

        private static final int OVER = 3;
        private static final AtomicIntegerFieldUpdater<Listener> STATE =
                AtomicIntegerFieldUpdater.newUpdater(Listener.class, "state");

        private final LossSignal signal;
        private final CoreSubscriber<? super LeaseLoss> actual;
        private volatile int state = IDLE;
        private volatile @Nullable LeaseLoss loss;

        /** Guarded by the signal. */
        private LinkedDeque.@Nullable Node<Listener> node;

        Listener(LossSignal signal, CoreSubscriber<? super LeaseLoss> actual) {
            this.signal = signal;
            this.actual = actual;
        }

        boolean isOver() {
            return state == OVER;
        }

        void end(@Nullable LeaseLoss value) {
            if (value == null) {
                if (STATE.getAndSet(this, OVER) != OVER) {
                    guarded(actual::onComplete);
                }
                return;
            }
            loss = value;
            if (!STATE.compareAndSet(this, IDLE, LOST) && STATE.compareAndSet(this, REQUESTED, OVER)) {
                emit(value);
            }
        }

        @Override
        public void request(long n) {
            if (!Operators.validate(n) || STATE.compareAndSet(this, IDLE, REQUESTED)) {
                return;
            }
            LeaseLoss value = loss;
            if (value != null && STATE.compareAndSet(this, LOST, OVER)) {
                emit(value);
            }
        }

        @Override
        public void cancel() {
            if (STATE.getAndSet(this, OVER) != OVER) {
                signal.remove(this);
            }
        }

        private void emit(LeaseLoss value) {
            guarded(() -> {
                actual.onNext(value);
                actual.onComplete();
            });
        }

        private static void guarded(Runnable end) {
            ForeignCode.run("A subscriber of Lease.lost() threw an exception", end);
        }
    }
}
