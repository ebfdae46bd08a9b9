package io.reactivelock.vertx;

import io.reactivelock.DelegatingLockClient;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** A client whose requests for one lock re-enter a given lease. */
final class ReenteringClient extends DelegatingLockClient {
    private final Lease outer;

    ReenteringClient(LockClient locks, Lease outer) {
        super(locks);
        this.outer = outer;
    }

    @Override
    public Mono<Lease> acquire(LockRequest request) {
        return within(request, locks()::acquire);
    }

    @Override
    public Mono<Lease> tryAcquire(LockRequest request) {
        return within(request, locks()::tryAcquire);
    }

    @Override
    public <T> Mono<T> withLock(LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
        return within(request, own -> locks().withLock(own, work));
    }

    @Override
    public <T> Mono<T> tryWithLock(LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
        return within(request, own -> locks().tryWithLock(own, work));
    }

    /** A view of a view can have two leases of one lock. The later view has put the inner one into the Context. */
    private <T> Mono<T> within(LockRequest request, Function<LockRequest, Mono<T>> call) {
        return request.name().equals(outer.name())
                ? call.apply(request.reentrant())
                        .contextWrite(context ->
                                Lease.current(context, outer.name()).isPresent() ? context : outer.putInto(context))
                : call.apply(request);
    }
}
