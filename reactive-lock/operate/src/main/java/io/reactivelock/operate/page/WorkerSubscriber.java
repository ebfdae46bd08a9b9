package io.reactivelock.operate.page;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.reactivestreams.Subscription;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Signal;

/**
 * Brings the elements of a publisher to a worker of the {@link LockPageServer}, one at a time. The worker has to stay
 * in its handler: the JDK's server forgets a broken connection only if the handler throws, and leaks it otherwise.
 */
final class WorkerSubscriber<T> extends BaseSubscriber<Signal<T>> implements AutoCloseable {
    private final BlockingQueue<Signal<T>> arrived = new LinkedBlockingQueue<>();

    static <T> WorkerSubscriber<T> of(Flux<T> elements) {
        return elements.materialize().subscribeWith(new WorkerSubscriber<>());
    }

    /** Waits for the next element. Returns empty at the end. */
    Optional<T> next() throws IOException {
        request(1);
        try {
            Signal<T> signal = arrived.take();
            if (signal.isOnError()) {
                throw new IOException("the page has failed", signal.getThrowable());
            }
            return Optional.ofNullable(signal.get());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the request took too long, or the server has closed");
        }
    }

    @Override
    protected void hookOnSubscribe(Subscription subscription) {
        // next() requests each element
    }

    @Override
    protected void hookOnNext(Signal<T> signal) {
        arrived.add(signal);
    }

    @Override
    public void close() {
        dispose();
    }
}
