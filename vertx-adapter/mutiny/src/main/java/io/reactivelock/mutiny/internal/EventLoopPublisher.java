package io.reactivelock.mutiny.internal;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * Moves the subscription, requests, cancellation and signals of a publisher to an event loop. Reactor's
 * {@code subscribeOn} cancels on any thread, and its {@code publishOn} requests ahead.
 */
final class EventLoopPublisher<T> extends Flux<T> {
    private final Publisher<T> source;
    private final EventLoop loop;
    private final Consumer<T> onDropped;

    EventLoopPublisher(Publisher<T> source, EventLoop loop, Consumer<T> onDropped) {
        this.source = source;
        this.loop = loop;
        this.onDropped = onDropped;
    }

    @Override
    public void subscribe(CoreSubscriber<? super T> downstream) {
        Relay relay = new Relay(downstream);
        downstream.onSubscribe(relay);
        loop.enter(() -> {
            if (!relay.isCancelled) {
                source.subscribe(relay);
            }
        });
    }

    private final class Relay implements CoreSubscriber<T>, Subscription {
        private final CoreSubscriber<? super T> downstream;
        private final Operators.DeferredSubscription demand = new Operators.DeferredSubscription();
        private final AtomicInteger queuedSignals = new AtomicInteger();
        private volatile boolean isCancelled;

        /** Bypasses {@link #demand}, which would hold back a cancel until its first request has returned. */
        private final Disposable.Swap cancellation = Disposables.swap();

        Relay(CoreSubscriber<? super T> downstream) {
            this.downstream = downstream;
        }

        @Override
        public Context currentContext() {
            return downstream.currentContext();
        }

        @Override
        public void onSubscribe(Subscription subscription) {
            loop.enter(() -> {
                if (cancellation.replace(subscription::cancel)) {
                    demand.set(subscription);
                }
            });
        }

        @Override
        public void request(long count) {
            loop.enter(() -> demand.request(count));
        }

        /** A call's cancel reaches its work without a second hop, so the work ends before the lock is released. */
        @Override
        public void cancel() {
            isCancelled = true;
            loop.enter(cancellation::dispose);
        }

        @Override
        public void onNext(T item) {
            inOrder(() -> {
                if (isCancelled) {
                    onDropped.accept(item);
                    cancellation.dispose(); // a synchronous source keeps the queued cancel from running
                } else {
                    downstream.onNext(item);
                }
            });
        }

        @Override
        public void onError(Throwable failure) {
            end(() -> downstream.onError(failure));
        }

        @Override
        public void onComplete() {
            end(downstream::onComplete);
        }

        private void end(Runnable signal) {
            inOrder(() -> {
                if (!isCancelled) {
                    signal.run();
                }
            });
        }

        private void inOrder(Runnable signal) {
            if (queuedSignals.get() == 0 && loop.isCurrent()) {
                signal.run();
                return;
            }
            queuedSignals.incrementAndGet();
            loop.later(() -> {
                queuedSignals.decrementAndGet();
                signal.run();
            });
        }
    }
}
