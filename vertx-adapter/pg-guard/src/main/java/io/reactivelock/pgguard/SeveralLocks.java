package io.reactivelock.pgguard;

import io.reactivelock.FencingToken;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.internal.MultiLockWrite;
import io.reactivelock.fencing.internal.SqlGuard;
import io.reactivelock.pgguard.internal.Futures;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Future;
import io.vertx.sqlclient.SqlConnection;
import java.util.Collection;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * One call of {@code lockAllAndWrite}. The loss of any lock fails it at once and cancels the others, which stay taken
 * until the transaction's callback has ended. (B7, C13)
 */
final class SeveralLocks<T> implements MultiLockWrite.Locks<T> {
    private final HeldLeases leases;
    private final VertxLockClient locks;
    private final Queue<FencingToken> tokens = new ConcurrentLinkedQueue<>();
    private final Sinks.Empty<T> lost = Sinks.empty();

    SeveralLocks(HeldLeases leases, VertxLockClient locks) {
        this.leases = leases;
        this.locks = locks;
    }

    Mono<T> write(
            SqlGuard<SqlConnection> guard,
            Collection<LockRequest> requests,
            Function<? super SqlConnection, ? extends Future<T>> work) {
        return Mono.firstWithSignal(
                lost.asMono(),
                MultiLockWrite.<SqlConnection, T>of(guard, requests, this, leases.tracking(tokens, work)));
    }

    /** A cancellation stops the work. The wait for the lock cannot be cancelled, so a later grant is released at once. */
    @Override
    public Mono<T> withLock(LockRequest request, Function<MultiLockWrite.Grant, Mono<T>> work) {
        return Mono.defer(() -> {
            Sinks.Empty<T> cancelled = Sinks.empty();
            Future<T> call = locks.<T>withLock(request, lease -> {
                FencingToken token = lease.token();
                tokens.add(token);
                var grant = new MultiLockWrite.Grant(lease.name(), token, lease::isValid, lease::release);
                Mono<T> write = Mono.firstWithSignal(
                        cancelled.asMono().doOnSuccess(none -> leases.abandon(token)),
                        Futures.onNewStack(work.apply(grant)));
                return leases.during(lease, held -> Futures.start(leases.untilLost(token, write)));
            });
            return Futures.toMono(call)
                    .onErrorResume(LeaseLostException.class, this::onLoss)
                    .doOnCancel(cancelled::tryEmitEmpty);
        });
    }

    /** An error that passed through the outer locks would release them. */
    private Mono<T> onLoss(LeaseLostException loss) {
        boolean isRunning = leases.hasRunningCallback(loss.loss().token());
        leases.stopWrites(loss);
        if (!isRunning) {
            return Mono.error(loss);
        }
        lost.tryEmitError(loss);
        return Mono.never();
    }
}
