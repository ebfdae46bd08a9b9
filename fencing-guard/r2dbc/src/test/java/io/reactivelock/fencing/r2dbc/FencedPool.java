package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.fencing.internal.locking.LockFence;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import java.time.Duration;
import java.util.SortedMap;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** A pool with its guard and its fenced connections, as the Spring starter combines them. */
record FencedPool(ConnectionFactory factory, R2dbcFencingGuard guard, CheckedConnections connections) {

    static FencedPool of(ConnectionFactory factory) {
        return of(factory, GuardContract.PATIENT);
    }

    static FencedPool of(ConnectionFactory factory, FencingGuardOptions options) {
        return new FencedPool(
                factory, R2dbcFencingGuard.create(factory, options), new CheckedConnections(factory, context -> null));
    }

    static LockRequest request(String name) {
        return LockRequest.of(name).leaseTime(Duration.ofHours(1)).waitTime(PATIENCE);
    }

    /** Acquires a lease that leaves its advance to its first transaction, as that of a transactional method does. */
    Lease acquire(LockClient locks, LockRequest request) {
        Lease lease = get(locks.acquire(request));
        LockFence.of(guard).markDue(lease);
        return lease;
    }

    /** Borrows a connection that checks the lease, whichever pool has fenced it. */
    Mono<Connection> connect(Lease lease) {
        return Mono.deferContextual(context -> {
                    SortedMap<String, FencingToken> tokens = FencedLeases.anywhere(context);
                    Mono<Connection> borrow = Mono.from(factory.create());
                    return connections.hasAdvanced(tokens)
                            ? connections.create(borrow)
                            : connections.acquire(borrow, tokens, borrowed -> connections.follow(borrowed, tokens));
                })
                .contextWrite(lease::putInto);
    }

    <T> Mono<T> onConnection(Lease lease, Function<Connection, Mono<T>> work) {
        return Mono.usingWhen(connect(lease), work, Connection::close);
    }

    /** Runs the work in an application's transaction on a fenced connection. */
    <T> Mono<T> inTransaction(Lease lease, Function<Connection, Mono<T>> work) {
        return onConnection(lease, connection -> transaction(connection, work));
    }

    /** Runs the work in a transaction on a plain connection, behind an explicit check. */
    <T> Mono<T> afterCheck(Function<Connection, Mono<Void>> check, Function<Connection, Mono<T>> work) {
        return Mono.usingWhen(
                factory.create(),
                connection -> transaction(connection, it -> check.apply(it).then(Mono.defer(() -> work.apply(it)))),
                Connection::close);
    }

    static <T> Mono<T> transaction(Connection connection, Function<Connection, Mono<T>> work) {
        Mono<Void> commit = Mono.defer(() -> Mono.from(connection.commitTransaction()));
        return Mono.from(connection.beginTransaction())
                .then(Mono.defer(() -> work.apply(connection)))
                .flatMap(commit::thenReturn)
                .switchIfEmpty(commit.then(Mono.empty()));
    }
}
