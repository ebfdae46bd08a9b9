package io.reactivelock.speed.sale;

import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/**
 * A counter of the round trips through a proxy that delays each reply by {@link #DELAY}. A request that needs a reply
 * arrives at least that long after the start of the previous round trip, and an earlier one is part of a pipeline.
 * Other load can split a pipeline, but cannot join two round trips, so the lowest of several counts is exact.
 */
final class RoundTrips implements AutoCloseable {
    static final Duration DELAY = Duration.ofMillis(20);

    private final Disposable listening;
    private long startNanos = System.nanoTime() - DELAY.toNanos();
    private int count;

    RoundTrips(TcpProxy proxy) {
        this.listening = Mono.defer(() -> proxy.whenRequestBytes(proxy.requestBytes() + 1))
                .then(Mono.fromSupplier(System::nanoTime))
                .repeat()
                .subscribe(this::onRequest);
    }

    private synchronized void onRequest(long nanos) {
        if (nanos - startNanos >= DELAY.toNanos()) {
            startNanos = nanos;
            count++;
        }
    }

    synchronized int count() {
        return count;
    }

    @Override
    public void close() {
        listening.dispose();
    }
}
