package io.reactivelock.internal;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;

/**
 * The signal behind {@code Lease.lost()}, {@code close()} and {@code whenClosing()}: one value, or an empty completion.
 * A subscriber that throws does not keep it from the others. Subscribing and cancelling take constant time, because
 * every request of a service may subscribe to its leader's lease. Reactor's sinks copy an array for each.
 */
final class EndSignal<T> extends Mono<T> {
    // Guarded by this. The set is created for the first subscriber.
    private @Nullable Set<Listener> listeners;
    private boolean ended;
    private @Nullable T outcome;

    @Override
    public void subscribe(CoreSubscriber<? super T> actual) {
        Listener listener = new Listener(actual);
        actual.onSubscribe(listener);
        if (!add(listener)) {
            listener.end(outcome());
        }
    }

    private synchronized @Nullable T outcome() {
        return outcome;
    }

    private synchronized boolean add(Listener listener) {
        if (ended) {
            return false;
        }
        if (listeners == null) {
            listeners = LinkedHashSet.newLinkedHashSet(1);
        }
        if (!listener.isCancelled()) {
            listeners.add(listener);
        }
        return true;
    }

    private synchronized void remove(Listener listener) {
        if (listeners != null) {
            listeners.remove(listener);
        }
    }

    void complete() {
        end(null);
    }

    void emit(T value) {
        end(value);
    }

    private void end(@Nullable T value) {
        Set<Listener> all;
        synchronized (this) {
            ended = true;
            outcome = value;
            all = listeners;
            listeners = null;
        }
        if (all != null) {
            all.forEach(listener -> listener.end(value));
        }
    }

    /** Keeps a value until its subscriber has requested it. */
    private final class Listener extends Operators.MonoSubscriber<T, T> {
        private static final String THREW = "A subscriber of lost(), close() or whenClosing() threw an exception";

        Listener(CoreSubscriber<? super T> actual) {
            super(actual);
        }

        void end(@Nullable T result) {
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
            EndSignal.this.remove(this);
        }
    }
}
