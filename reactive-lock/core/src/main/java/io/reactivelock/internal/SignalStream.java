package io.reactivelock.internal;

import io.reactivelock.shared.internal.RepeatedWarning;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.retry.Retry;

/**
 * The client's one subscription to a stream of backend signals. It starts on demand, and is repeated with a back-off
 * after every ending. Even a permanent error does not stop it, because an operator can repair the cause. (G9)
 */
final class SignalStream<T> {
    private static final Logger LOG = Loggers.getLogger(SignalStream.class);

    private final String name;
    private final Supplier<? extends Publisher<T>> source;
    private final Consumer<T> receiver;
    private final ClientRuntime runtime;
    private final RepeatedWarning failed;
    private final AtomicBoolean started = new AtomicBoolean();
    private final Disposable.Swap subscription = Disposables.swap();

    SignalStream(String name, Supplier<? extends Publisher<T>> source, Consumer<T> receiver, ClientRuntime runtime) {
        this.name = name;
        this.source = source;
        this.receiver = receiver;
        this.runtime = runtime;
        failed = new RepeatedWarning(LOG, "The stream of " + name + " failed; subscribing again", runtime.clock::nanos);
    }

    void listen() {
        if (!started.get() && started.compareAndSet(false, true)) {
            subscription.update(ForeignCode.<T>flux(source)
                    .concatWith(Mono.error(() -> new IllegalStateException("the backend ended the signal stream")))
                    .retryWhen(Retry.from(
                            failures -> failures.map(Retry.RetrySignal::copy).concatMap(this::backOff)))
                    .subscribe(this::receive, e -> LOG.error("The " + name + " ended; falling back to polling", e)));
        }
    }

    private Mono<Integer> backOff(Retry.RetrySignal retry) {
        failed.log(retry.failure());
        int attempt = (int) Math.min(retry.totalRetriesInARow(), Integer.MAX_VALUE);
        return Mono.delay(Duration.ofNanos(runtime.backOff.polling(attempt)), runtime.scheduler)
                .then(Mono.create(sink -> runtime.signalThreads.run(() -> sink.success(attempt))));
    }

    /** Catches everything, so that a failure for one lock does not end the signals of all others. */
    private void receive(T signal) {
        ForeignCode.run("Could not handle a signal of the backend", () -> receiver.accept(signal));
    }

    void close() {
        subscription.dispose();
    }
}
