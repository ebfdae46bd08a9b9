package io.reactivelock.internal;

import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNotes;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/** The entry to the engine: checks each request, picks its session, and closes all parts of the client. */
public final class DefaultLockClient implements LockClient {
    private static final Logger LOG = Loggers.getLogger(DefaultLockClient.class);

    /** The lock name in the error of a call that concerns no lock. */
    private static final String NO_LOCK = "";

    final ClientRuntime runtime;
    final BackendSession lockSession;
    private final @Nullable BackendSession permitSession;
    private final LockBackend backend;
    private final LeaseTimes leaseTimes;
    private final ScopedWork scopedWork;
    private final Reentries reentries = new Reentries();
    private final EndSignal<Void> closing = new EndSignal<>();
    private final EndSignal<Void> closed = new EndSignal<>();

    public DefaultLockClient(LockBackend backend, LockClientOptions options) {
        this(backend, options, new HolderSource(), DefaultLockClient::random);
    }

    DefaultLockClient(LockBackend backend, LockClientOptions options, HolderSource holders, LongUnaryOperator random) {
        this.backend = Objects.requireNonNull(backend, "backend");
        leaseTimes = backend.leaseTimes();
        runtime = new ClientRuntime(Objects.requireNonNull(options, "options"), holders, random);
        lockSession = new BackendSession(backend, runtime);
        LockBackend permits = backend.permits().orElse(null);
        permitSession = permits == null ? null : new BackendSession(permits, runtime);
        scopedWork = new ScopedWork(runtime);
    }

    private static long random(long bound) {
        return ThreadLocalRandom.current().nextLong(bound);
    }

    @Override
    public Mono<Lease> acquire(LockRequest request) {
        return reentries.around(new MonoAcquire(sessionFor(request), checked(request), false));
    }

    @Override
    public Mono<Lease> tryAcquire(LockRequest request) {
        return reentries.around(new MonoAcquire(sessionFor(request), checked(request), true));
    }

    private BackendSession sessionFor(LockRequest request) {
        if (request.permits().isEmpty()) {
            return lockSession;
        }
        if (permitSession == null) {
            throw new IllegalStateException(
                    "lock '" + request.name() + "': the backend of this client supports only locks, no permits"
                            + "; choose a store with permits from docs/stores/README.md");
        }
        return permitSession;
    }

    private LockRequest checked(LockRequest request) {
        LeaseTerms.requireSupported(request.leaseTime(), leaseTimes);
        return request;
    }

    @Override
    public <T> Mono<T> withLock(LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
        return scopedWork.one(acquire(request), work);
    }

    @Override
    public <T> Mono<T> tryWithLock(LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
        return scopedWork.one(tryAcquire(request), work);
    }

    @Override
    public <T> Flux<T> withLockMany(
            LockRequest request, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        return scopedWork.many(acquire(request), work);
    }

    @Override
    public <T> Flux<T> tryWithLockMany(
            LockRequest request, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        return scopedWork.many(tryAcquire(request), work);
    }

    @Override
    public Optional<LockNotes> notes() {
        return backend.notes();
    }

    @Override
    public Mono<Void> forgetUnused(String prefix, Duration unused) {
        Durations.require("unused time", unused, Duration.ZERO);
        return lockSession.unusedNames.forget(LockName.require(prefix), unused);
    }

    @Override
    public LeaseTimes leaseTimes() {
        return leaseTimes;
    }

    @Override
    public LockClientOptions options() {
        return runtime.options;
    }

    @Override
    public Mono<Void> connect() {
        Mono<Void> connected = lockSession.connect().onErrorStop().onErrorMap(e -> BackendErrors.of(NO_LOCK, e));
        Mono<Void> untilClosed = closed.then(Mono.error(() -> new LockClientDisposedException(NO_LOCK)));
        return Mono.firstWithSignal(connected, untilClosed);
    }

    @Override
    public Mono<Void> ping(Duration within) {
        Durations.require("ping timeout", within, Duration.ofMillis(1));
        Mono<Void> timeout = Mono.error(() -> new LockBackendException(
                NO_LOCK,
                LockBackendException.Kind.TRANSIENT,
                "no answer from the backend within " + Texts.duration(within) + "; check the server and the network",
                null));
        return ForeignCode.<Void>mono(backend::ping)
                .onErrorStop()
                .timeout(within, timeout, runtime.scheduler)
                .onErrorMap(e -> BackendErrors.of(NO_LOCK, e));
    }

    @Override
    public Mono<Void> close() {
        return Mono.defer(() -> {
            if (runtime.startClosing()) {
                shutDown();
            }
            return closed;
        });
    }

    @Override
    public Mono<Void> whenClosing() {
        return closing;
    }

    private void shutDown() {
        List<BackendSession> sessions =
                permitSession == null ? List.of(lockSession) : List.of(lockSession, permitSession);
        sessions.forEach(session -> session.locks.refreshAll());
        closing.complete();
        Runnable unsubscribe = () -> sessions.forEach(session -> session.signals.close());
        afterUncancellableWork()
                .then(stage(
                        "Some releases were not confirmed before closing; their locks expire after the lease time",
                        runtime.pendingWork::whenIdle))
                .then(stage("Could not unsubscribe from the backend", () -> Mono.fromRunnable(unsubscribe)))
                .then(stage("Could not close the backend", backend::close))
                // The timer's thread would interrupt itself, so a signal thread stops it.
                .doFinally(end -> runtime.signalThreads.run(this::stop))
                .subscribe(nothing -> {}, e -> LOG.error("Could not close the client", e));
    }

    /** Lets the caller of {@code close()} go on after the timeout, but keeps renewing until that work ends. (C13) */
    private Mono<Void> afterUncancellableWork() {
        Mono<Void> ended = runtime.uncancellableWork.whenIdle();
        Mono<Void> inBackground = Mono.defer(() -> {
            LOG.warn("Work that cannot be cancelled keeps its locks; the client finishes closing after that work");
            runtime.signalThreads.run(closed::complete);
            return ended;
        });
        return runtime.uncancellableWork.count() == 0
                ? Mono.empty()
                : ended.timeout(runtime.options.disposeTimeout(), inBackground, runtime.scheduler);
    }

    /** Limits one stage of closing by the timeout. The next stage follows even after a failure. (C7) */
    private Mono<Void> stage(String warning, Supplier<Mono<Void>> stage) {
        return ForeignCode.<Void>mono(stage)
                .timeout(runtime.options.disposeTimeout(), runtime.scheduler)
                .doOnError(e -> LOG.warn(warning, e))
                .onErrorComplete();
    }

    private void stop() {
        runtime.stop();
        closed.complete();
    }
}
