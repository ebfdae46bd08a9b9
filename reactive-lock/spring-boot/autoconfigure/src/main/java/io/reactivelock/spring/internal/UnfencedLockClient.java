package io.reactivelock.spring.internal;

import io.reactivelock.DelegatingLockClient;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Takes locks whose leases no pool checks. It says so in the Context, because the bean that would fence them may be
 * behind an application's decorator.
 */
public final class UnfencedLockClient extends DelegatingLockClient {
    public UnfencedLockClient(LockClient locks) {
        super(locks);
    }

    /** Marks a call of {@code withLock}, and all calls inside its work. */
    public static Context mark(Context context) {
        return context.put(UnfencedLockClient.class, true);
    }

    public static boolean isMarked(ContextView context) {
        return context.hasKey(UnfencedLockClient.class);
    }

    private static Context unmark(Context context) {
        return context.delete(UnfencedLockClient.class);
    }

    @Override
    public <T> Mono<T> withLock(LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
        return locks().<T>withLock(request, lease -> work.apply(lease).contextWrite(UnfencedLockClient::unmark))
                .contextWrite(UnfencedLockClient::mark);
    }

    @Override
    public <T> Flux<T> withLockMany(
            LockRequest request, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        return locks().<T>withLockMany(
                        request, lease -> Flux.from(work.apply(lease)).contextWrite(UnfencedLockClient::unmark))
                .contextWrite(UnfencedLockClient::mark);
    }
}
