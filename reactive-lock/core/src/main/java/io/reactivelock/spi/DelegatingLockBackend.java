package io.reactivelock.spi;

import io.reactivelock.Holder;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A base class for decorators that forwards every call to another backend. Override the methods that you want to
 * change. Optional capabilities, such as the wait queue, are returned undecorated; override their accessors to decorate
 * them too. It is as thread-safe as the delegate.
 */
public abstract class DelegatingLockBackend implements LockBackend {
    private final LockBackend backend;

    /**
     * Creates a backend that forwards every call.
     *
     * @param backend the delegate
     */
    protected DelegatingLockBackend(LockBackend backend) {
        this.backend = Objects.requireNonNull(backend, "backend");
    }

    /** {@return the delegate} */
    protected final LockBackend backend() {
        return backend;
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return backend.tryAcquire(command);
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return backend.renew(renewals);
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return backend.release(name, holder);
    }

    @Override
    public Optional<WaitQueue> waitQueue() {
        return backend.waitQueue();
    }

    @Override
    public Optional<LossSignals> lossSignals() {
        return backend.lossSignals();
    }

    @Override
    public Optional<LockNotes> notes() {
        return backend.notes();
    }

    @Override
    public Optional<LockDirectory> directory() {
        return backend.directory();
    }

    @Override
    public Optional<LockBackend> permits() {
        return backend.permits();
    }

    @Override
    public Mono<Boolean> forgetUnused(String prefix, Duration unused) {
        return backend.forgetUnused(prefix, unused);
    }

    @Override
    public Consistency consistency() {
        return backend.consistency();
    }

    @Override
    public LeaseTimes leaseTimes() {
        return backend.leaseTimes();
    }

    @Override
    public void start(Scheduler scheduler) {
        backend.start(scheduler);
    }

    @Override
    public Mono<Void> connect() {
        return backend.connect();
    }

    @Override
    public Mono<Void> ping() {
        return backend.ping();
    }

    @Override
    public Mono<Void> close() {
        return backend.close();
    }
}
