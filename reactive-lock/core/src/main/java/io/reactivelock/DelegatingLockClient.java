package io.reactivelock;

import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockNotes;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A base class for decorators that forwards every call to another client. Override the methods that you want to change.
 * It is as thread-safe as the delegate.
 */
@CheckReturnValue
public abstract class DelegatingLockClient implements LockClient {
    private final LockClient locks;

    /**
     * Creates a client that forwards every call.
     *
     * @param locks the delegate
     */
    protected DelegatingLockClient(LockClient locks) {
        this.locks = Objects.requireNonNull(locks, "locks");
    }

    /** {@return the delegate} */
    protected final LockClient locks() {
        return locks;
    }

    @Override
    public Mono<Lease> tryAcquire(LockRequest request) {
        return locks.tryAcquire(request);
    }

    @Override
    public Mono<Lease> acquire(LockRequest request) {
        return locks.acquire(request);
    }

    @Override
    public <T> Mono<T> withLock(LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
        return locks.withLock(request, work);
    }

    @Override
    public <T> Mono<T> tryWithLock(LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
        return locks.tryWithLock(request, work);
    }

    @Override
    public <T> Flux<T> withLockMany(
            LockRequest request, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        return locks.withLockMany(request, work);
    }

    @Override
    public <T> Flux<T> tryWithLockMany(
            LockRequest request, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        return locks.tryWithLockMany(request, work);
    }

    @Override
    public Optional<LockNotes> notes() {
        return locks.notes();
    }

    @Override
    public LeaseTimes leaseTimes() {
        return locks.leaseTimes();
    }

    @Override
    public LockClientOptions options() {
        return locks.options();
    }

    @Override
    public Mono<Void> connect() {
        return locks.connect();
    }

    @Override
    public Mono<Void> ping(Duration within) {
        return locks.ping(within);
    }

    @Override
    public Mono<Void> forgetUnused(String prefix, Duration unused) {
        return locks.forgetUnused(prefix, unused);
    }

    @Override
    public Mono<Void> close() {
        return locks.close();
    }

    @Override
    public Mono<Void> whenClosing() {
        return locks.whenClosing();
    }
}
