package io.reactivelock.pgguard;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.internal.locking.GuardedLocking;
import io.reactivelock.pgguard.internal.Futures;
import io.reactivelock.vertx.VertxLease;
import io.reactivelock.vertx.VertxLockClient;
import io.reactivelock.vertx.internal.EngineLeases;
import io.vertx.core.Future;
import io.vertx.core.internal.ContextInternal;
import java.util.Collection;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * One call of the guard that takes locks, which adapts a {@link VertxLockClient} to the lock sequence. The loss of any
 * lock fails the call at once and cancels the others, which stay taken until the transaction's callback has ended.
 * (B7, C13)
 */
final class LockCall<T> implements GuardedLocking.Locks<T> {
    private final HeldLeases leases;
    private final VertxLockClient locks;
    private final Queue<FencingToken> tokens = new ConcurrentLinkedQueue<>();
    private final Sinks.Empty<T> lost = Sinks.empty();
    private final Work kind;
    private volatile @Nullable Grant innermost;

    /** A lease, and the context that has its scope. */
    private record Grant(VertxLease lease, ContextInternal context) {}

    enum Work {
        /** A user's future, which goes on after a loss. */
        FUTURE,
        /** A guarded transaction under one lock, which a loss cancels. */
        WRITE,
        /** The same under several locks. */
        WRITE_UNDER_SEVERAL
    }

    LockCall(HeldLeases leases, VertxLockClient locks, Work kind) {
        this.leases = leases;
        this.locks = Objects.requireNonNull(locks, "locks");
        this.kind = kind;
    }

    /** Starts a lock sequence that acquires through this object. */
    Future<T> start(Flux<T> sequence) {
        Mono<T> result = sequence.singleOrEmpty();
        return Futures.start(kind == Work.WRITE_UNDER_SEVERAL ? Mono.firstWithSignal(lost.asMono(), result) : result);
    }

    /** Returns the tokens that this call has been granted so far. */
    Collection<FencingToken> tokens() {
        return tokens;
    }

    /** Calls a user's work in the scope of the last grant, even if the advance has ended on another context. */
    Mono<T> run(Function<? super VertxLease, ? extends Future<T>> work) {
        Grant grant = Objects.requireNonNull(innermost);
        return Futures.toMono(grant.context()
                .succeededFuture(grant.lease())
                .compose(lease -> Objects.requireNonNull(work.apply(lease), "the work returned no future")));
    }

    /** A cancellation stops the work. The wait for the lock cannot be cancelled, so a later grant is released at once. */
    @Override
    public Mono<T> withLock(LockRequest request, Function<Lease, Flux<T>> work) {
        return Mono.defer(() -> {
            LockScope outer = LockScope.current();
            Sinks.Empty<T> cancelled = Sinks.empty();
            Future<T> call = locks.<T>withLock(request, lease -> {
                tokens.add(lease.token());
                Lease engine = EngineLeases.of(lease);
                LockScope scope = outer.with(engine);
                return leases.during(lease.token(), scope, () -> {
                    innermost = new Grant(lease, ContextInternal.current());
                    return Futures.start(
                            stoppable(lease.token(), work.apply(engine).singleOrEmpty(), cancelled)
                                    .contextWrite(scope::putInto));
                });
            });
            return Futures.toMono(call)
                    .onErrorResume(LeaseLostException.class, this::onLoss)
                    .doOnCancel(cancelled::tryEmitEmpty);
        });
    }

    private Mono<T> stoppable(FencingToken token, Mono<T> work, Sinks.Empty<T> cancelled) {
        return switch (kind) {
            case FUTURE -> work;
            case WRITE -> leases.untilLost(token, work);
            case WRITE_UNDER_SEVERAL ->
                leases.untilLost(
                        token,
                        Mono.firstWithSignal(cancelled.asMono().doOnSuccess(none -> leases.abandon(token)), work));
        };
    }

    /** An error that passed through the outer locks would release them. */
    private Mono<T> onLoss(LeaseLostException loss) {
        boolean isRunning = kind == Work.WRITE_UNDER_SEVERAL
                && leases.hasRunningCallback(loss.loss().token());
        leases.stopWrites(loss);
        if (!isRunning) {
            return Mono.error(loss);
        }
        lost.tryEmitError(loss);
        return Mono.never();
    }
}
