package io.reactivelock.pgguard.internal;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.internal.session.RequestBarrier;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.sqlclient.RowStream;
import io.vertx.sqlclient.desc.RowDescriptor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Operators;

/** A stream of rows in a user's work. It fetches by itself, so it is one request, which the end of the work closes. */
final class GatedRowStream<T> implements RowStream<T> {
    private final RowStream<T> rows;
    private final RequestBarrier gate;

    /** The rows that the reader has asked for. A stream without any does not wait for the server. */
    private final AtomicLong demand = new AtomicLong(Long.MAX_VALUE);

    private volatile @Nullable Handler<Throwable> onError;
    private volatile @Nullable Handler<Void> onEnd;

    /** Waits for an exception handler, which a reader may set after its handler for rows. */
    private @Nullable Throwable refusal;

    /** The request of a stream that has a handler, and has neither ended nor been closed. */
    private final AtomicReference<RequestBarrier.@Nullable Request> reading = new AtomicReference<>();

    GatedRowStream(RowStream<T> rows, RequestBarrier gate) {
        this.rows = rows;
        this.gate = gate;
        rows.exceptionHandler(error -> ended(onError, error));
        rows.endHandler(nothing -> ended(onEnd, null));
    }

    /** Holds the monitor, so that no close comes between the admission and the first fetch. */
    @Override
    public synchronized RowStream<T> handler(@Nullable Handler<T> handler) {
        if (handler == null) {
            close();
        } else if (reading.get() == null) {
            try {
                reading.set(gate.admit(null).countedAs(() -> demand.get() > 0));
            } catch (FencingGuardException refused) {
                refusal = refused;
                return exceptionHandler(onError);
            }
        }
        rows.handler(
                handler == null
                        ? null
                        : row -> {
                            demand.decrementAndGet();
                            handler.handle(row);
                        });
        gate.whenRevoked(this::stop);
        return this;
    }

    /** Logs nothing, because a work usually abandons its stream when its client disconnects. */
    private synchronized void stop() {
        if (reading.get() != null) {
            close().onComplete(closed -> ended(
                    onError,
                    new FencingGuardException(
                            FencingGuardException.Kind.PERMANENT,
                            "the work has ended, so its row stream was closed; let the work wait for the end of the stream",
                            null)));
        }
    }

    private <E> void ended(@Nullable Handler<E> handler, @Nullable E event) {
        end(reading.getAndSet(null));
        if (handler != null) {
            handler.handle(event);
        }
    }

    private static void end(RequestBarrier.@Nullable Request request) {
        if (request != null) {
            request.end();
        }
    }

    @Override
    public synchronized Future<Void> close() {
        RequestBarrier.Request request = reading.getAndSet(null);
        return rows.close().onComplete(closed -> end(request));
    }

    /** Implements the method that the interface has in Vert.x 4. */
    public void close(@Nullable Handler<AsyncResult<Void>> callback) {
        ClientHandle.reply(close(), callback);
    }

    @Override
    public synchronized RowStream<T> exceptionHandler(@Nullable Handler<Throwable> handler) {
        onError = handler;
        Throwable refused = refusal;
        if (handler != null && refused != null) {
            refusal = null;
            handler.handle(refused);
        }
        return this;
    }

    @Override
    public RowStream<T> endHandler(@Nullable Handler<Void> handler) {
        onEnd = handler;
        return this;
    }

    @Override
    public RowStream<T> pause() {
        demand.set(0);
        rows.pause();
        return this;
    }

    @Override
    public RowStream<T> resume() {
        return fetch(Long.MAX_VALUE);
    }

    @Override
    public RowStream<T> fetch(long amount) {
        demand.updateAndGet(open -> Operators.addCap(Math.max(0, open), Math.max(0, amount)));
        rows.fetch(amount);
        return this;
    }

    @Override
    public RowDescriptor rowDescriptor() {
        return rows.rowDescriptor();
    }
}
