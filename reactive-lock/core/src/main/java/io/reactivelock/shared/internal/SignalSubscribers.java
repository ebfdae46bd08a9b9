package io.reactivelock.shared.internal;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxSink;
import reactor.core.scheduler.Schedulers;

/**
 * The subscribers to one kind of a backend's signals. Signals are emitted on the parallel scheduler, so that a
 * subscriber cannot block the thread that delivers the driver's replies.
 *
 * @param <T> the type of the signals
 */
public final class SignalSubscribers<T> {
    private final List<FluxSink<T>> sinks = new CopyOnWriteArrayList<>();

    /**
     * Returns the signals that occur after the subscription.
     *
     * @param first the signals that each subscriber gets as soon as it is registered
     */
    public Flux<T> flux(List<T> first) {
        return Flux.<T>create(sink -> {
                    sink.onDispose(() -> sinks.remove(sink));
                    sinks.add(sink);
                    first.forEach(sink::next);
                })
                .publishOn(Schedulers.parallel());
    }

    public void emit(T signal) {
        sinks.forEach(sink -> sink.next(signal));
    }
}
