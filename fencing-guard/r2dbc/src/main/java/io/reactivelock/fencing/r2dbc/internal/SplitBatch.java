package io.reactivelock.fencing.r2dbc.internal;

import io.r2dbc.spi.Result;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Runs a batch that the driver would commit part by part. A part is one binding of a {@code Statement}, or one SQL
 * string of a {@code Batch}. Each becomes a separate request with its own commit check, so its result shows what is
 * stored, and a cancellation stops the later parts.
 *
 * <p>{@link FencedR2dbcConnection} creates one for each subscription. It continues on the thread that ends the previous
 * part, and imitates the driver's ordering:
 *
 * <pre>
 * driver            the next part starts                        other requests       after a failed part
 * ----------------  ------------------------------------------  -------------------  ---------------------------
 * r2dbc-postgresql  when the last result has been read          come between parts   ends
 * r2dbc-mariadb     when the last part has emitted its results  come between parts   continues
 * r2dbc-mysql       the same                                    wait for all parts   ends
 * </pre>
 */
final class SplitBatch {
    /** A marker among the results that ends the batch. The subscriber never sees it. */
    private static final Object STOP = new Object();

    private final FencedR2dbcConnection connection;
    private final DriverKind driver;

    /** Orders the parts that run while this batch holds the connection's queue. */
    private final RequestQueue batchQueue = new RequestQueue();

    private final Runnable releaseQueue;
    private volatile @Nullable BufferedResult latest;

    private SplitBatch(FencedR2dbcConnection connection, Runnable releaseQueue) {
        this.connection = connection;
        this.driver = DriverKind.of(connection.controller.session);
        this.releaseQueue = releaseQueue;
    }

    /**
     * Runs the batch at the head of the connection's queue. Results are buffered regardless of demand, but on
     * PostgreSQL each must be read before the next part starts.
     */
    static Flux<Object> run(FencedR2dbcConnection connection, QueuedRequest queued, List<Supplier<UserRequest>> parts) {
        return Flux.defer(() -> new SplitBatch(connection, queued.holdQueue()).sendAll(parts))
                .onBackpressureBuffer()
                .doOnDiscard(Result.class, ReplayedResult::discard);
    }

    private Flux<Object> sendAll(List<Supplier<UserRequest>> parts) {
        return Flux.range(0, parts.size())
                .concatMap(
                        index -> sendPart(parts.get(index).get(), index == 0)
                                .concatWith(index < parts.size() - 1 ? Mono.defer(this::stopIfFailed) : Mono.empty()),
                        0)
                .takeWhile(result -> !STOP.equals(result))
                .doFinally(end -> releaseAfterRunningPart());
    }

    private Flux<Object> sendPart(UserRequest part, boolean isFirst) {
        boolean holdsQueue = driver == DriverKind.MYSQL;
        latest = null;
        Flux<Object> sent = isFirst || holdsQueue ? connection.send(part, batchQueue) : connection.send(part);
        Flux<Object> results = sent.doOnNext(result -> latest = ReplayedResult.bufferOf(result));
        return isFirst && !holdsQueue ? results.doOnComplete(this::releaseAfterRunningPart) : results;
    }

    /**
     * Emits {@link #STOP} if the driver would end the batch here, or completes empty when the next part may start. On
     * PostgreSQL it waits until a successful result has been read, and an error of its reader also ends the batch.
     */
    private Mono<Object> stopIfFailed() {
        BufferedResult last = latest;
        if (last == null || driver == DriverKind.MARIADB) {
            return Mono.empty();
        }
        if (last.failure() != null) {
            return Mono.just(STOP);
        }
        return driver == DriverKind.POSTGRESQL
                ? last.whenRead().filter(Boolean.FALSE::equals).map(hasSucceeded -> STOP)
                : Mono.empty();
    }

    /** Releases the connection's queue after the running part, which commits or rolls back even if cancelled. */
    private void releaseAfterRunningPart() {
        batchQueue.acquire(release -> {
            release.run();
            releaseQueue.run();
        });
    }
}
