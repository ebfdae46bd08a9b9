package io.reactivelock.pgguard.internal;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.FutureInternal;
import io.vertx.sqlclient.SqlConnection;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/** The border between the futures of the client and the protocol. */
public final class Futures {
    private Futures() {}

    public static <T> Mono<T> toMono(Future<T> future) {
        return Mono.create(sink -> noted(future, sink).onComplete(value -> sink.success(value), sink::error));
    }

    /** Notes the event loop of a call's first future, for a caller without a context. */
    static <T> Future<T> noted(Future<T> future, MonoSink<?> sink) {
        ContextView context = sink.contextView();
        // the key comes first, because Vert.x 4 lacks this type
        if (context.hasKey(Futures.class) && future instanceof FutureInternal<T> ofClient) {
            context.<AtomicReference<ContextInternal>>get(Futures.class).compareAndSet(null, ofClient.context());
        }
        return future;
    }

    /** Starts a call, and completes the future on the caller's context. Other threads get the client's event loop. */
    public static <T> Future<T> start(Mono<T> call) {
        ContextInternal caller = ContextInternal.current();
        if (caller != null) {
            return start(call, caller.promise());
        }
        AtomicReference<@Nullable ContextInternal> ofClient = new AtomicReference<>();
        Future<T> result = start(call.contextWrite(Context.of(Futures.class, ofClient)), Promise.promise());
        ContextInternal loop = ofClient.get();
        return loop == null ? result : start(toMono(result), loop.promise());
    }

    private static <T> Future<T> start(Mono<T> call, Promise<T> result) {
        call.subscribe(result::complete, result::fail, result::tryComplete);
        return result.future();
    }

    /** Adapts a user's work. The protocol calls it with a reply, and replies arrive on the borrower's context. */
    public static <T> Function<SqlConnection, Mono<T>> work(Function<? super SqlConnection, ? extends Future<T>> work) {
        Objects.requireNonNull(work, "work");
        return handle -> toMono(Objects.requireNonNull(work.apply(handle), "the work returned no future"));
    }
}
