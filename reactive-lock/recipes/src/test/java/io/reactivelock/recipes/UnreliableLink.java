package io.reactivelock.recipes;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitQueue;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** One instance's connection to the store, with latency, outages and lost replies for both locks and notes. */
final class UnreliableLink extends DelegatingLockBackend implements LockNotes {
    private static final Duration LATENCY = Duration.ofMillis(5);

    /** What happens to a request during an outage. */
    enum Outage {
        REFUSED,
        RESET_AFTER_EFFECT,
        REQUEST_DROPPED,
        REPLY_DROPPED,
        DELIVERED_AFTERWARDS
    }

    private final VirtualTimeScheduler time;
    private final BooleanSupplier losesReply;
    private Outage outage = Outage.REFUSED;
    private long from;
    private long until;

    UnreliableLink(LockBackend store, VirtualTimeScheduler time, BooleanSupplier losesReply) {
        super(store);
        this.time = time;
        this.losesReply = losesReply;
    }

    void plan(Outage kind, long startMillis, long lengthMillis) {
        outage = kind;
        from = startMillis;
        until = startMillis + lengthMillis;
    }

    /** A request that is on its way cannot be cancelled. */
    private <T> Mono<T> send(Mono<T> request) {
        return Mono.defer(() ->
                Mono.delay(LATENCY, time).flatMap(arrived -> deliver(request)).cache());
    }

    private <T> Mono<T> deliver(Mono<T> request) {
        long now = time.now(TimeUnit.MILLISECONDS);
        if (now < from || now >= until) {
            return losesReply.getAsBoolean() ? request.then(Mono.never()) : request;
        }
        return switch (outage) {
            case REFUSED -> Mono.error(new LockBackendException("", Kind.TRANSIENT, "refused", null));
            case RESET_AFTER_EFFECT ->
                request.then(Mono.error(new LockBackendException("", Kind.UNKNOWN, "reset", null)));
            case REQUEST_DROPPED -> Mono.never();
            case REPLY_DROPPED -> request.then(Mono.never());
            case DELIVERED_AFTERWARDS -> request.delaySubscription(Duration.ofMillis(until - now), time);
        };
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return send(super.tryAcquire(command));
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return send(super.renew(renewals).collectList()).flatMapIterable(results -> results);
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return send(super.release(name, holder));
    }

    /** A queue would let the client return a lost grant without passing this link. */
    @Override
    public Optional<WaitQueue> waitQueue() {
        return Optional.empty();
    }

    @Override
    public Optional<LockNotes> notes() {
        return Optional.of(this);
    }

    @Override
    public Mono<Boolean> write(String name, long token, String text, Duration kept) {
        return send(backend().notes().orElseThrow().write(name, token, text, kept));
    }

    @Override
    public Mono<LockNote> read(String name) {
        return send(backend().notes().orElseThrow().read(name));
    }
}
