package io.reactivelock.internal;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LeaseLostException;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/** The scoped form, {@code withLock}: runs work under a lease, cancels it on a loss, and always releases. (B7, C4) */
final class ScopedWork {
    private static final Logger LOG = Loggers.getLogger("io.reactivelock.LockClient");

    private final RepeatedWarning failedRelease;

    ScopedWork(LeaseClock clock) {
        failedRelease = new RepeatedWarning(LOG, "The work is done, but its lock could not be released", clock::nanos);
    }

    <T> Mono<T> one(Mono<Lease> acquire, Function<? super Lease, ? extends Mono<? extends T>> work) {
        Objects.requireNonNull(work, "work");
        return acquire.flatMap(lease -> {
            Mono<T> body = ForeignCode.<T>mono(() -> work.apply(lease))
                    .takeUntilOther(loss(lease))
                    .map(Optional::of)
                    .defaultIfEmpty(Optional.empty())
                    .flatMap(value -> checkValid(lease).then(Mono.justOrEmpty(value)));
            return Mono.usingWhen(Mono.just(lease), held -> body, this::release)
                    .contextWrite(context -> LeaseContext.put(context, lease));
        });
    }

    <T> Flux<T> many(Mono<Lease> acquire, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        Objects.requireNonNull(work, "work");
        return acquire.flatMapMany(lease -> {
            Flux<T> body = ForeignCode.<T>flux(() -> work.apply(lease))
                    .takeUntilOther(loss(lease))
                    .concatWith(checkValid(lease).then(Mono.empty()));
            return Flux.usingWhen(Mono.just(lease), held -> body, this::release)
                    .contextWrite(context -> LeaseContext.put(context, lease));
        });
    }

    /**
     * Emits the loss as a value, because {@code takeUntilOther} does not cancel its source on an error. It never
     * completes empty, because work may continue after it has released the lease itself.
     */
    private static Mono<LeaseLoss> loss(Lease lease) {
        return lease.lost().switchIfEmpty(Mono.never());
    }

    /** Fails work that ended after its lease, even if no timer has noticed the loss yet. (B9) */
    private static Mono<Void> checkValid(Lease lease) {
        return Mono.defer(() -> lease.isValid()
                ? Mono.empty()
                : lease.lost().flatMap(loss -> Mono.error(new LeaseLostException(loss))));
    }

    /** Logs a failed release, because the result of the work still counts. */
    private Mono<Boolean> release(Lease lease) {
        return lease.release().onErrorResume(e -> {
            failedRelease.log(e);
            return Mono.empty();
        });
    }
}
