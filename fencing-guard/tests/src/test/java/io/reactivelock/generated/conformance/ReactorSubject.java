package io.reactivelock.generated.conformance;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.conformance.Call;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.Patience;
import io.reactivelock.conformance.Subject;
import io.reactivelock.conformance.Write;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import java.util.List;
import java.util.function.Function;
import reactor.core.publisher.Mono;
import reactor.netty.channel.AbortedException;

final class ReactorSubject implements Subject {
    private final ConnectionPool pool;
    private final R2dbcFencingGuard guard;
    private final LockClient locks;
    private final boolean usesOneCall;

    ReactorSubject(Environment environment, boolean usesOneCall) {
        this.pool = ReactorSession.pool(environment.database());
        this.guard = R2dbcFencingGuard.create(pool, environment.options());
        this.locks = environment.locks();
        this.usesOneCall = usesOneCall;
    }

    @Override
    public Call call(Write write) {
        return ReactorSession.start(run(write));
    }

    private Mono<Void> run(Write write) {
        List<LockRequest> requests = write.requests();
        Mono<Void> inAutoCommit = ReactorSession.work(write, this::borrow, this::run);
        return switch (write.mode()) {
            case PLAIN -> inAutoCommit;
            case UNFENCED -> locks.withLock(requests.get(0), lease -> inAutoCommit);
            case AUTO_COMMIT ->
                guard.withLock(
                        locks,
                        requests.get(0),
                        lease -> ReactorSession.work(
                                write, this::borrow, sql -> guard.update(sql, statement -> statement), this::run));
            case TRANSACTION ->
                borrow(connection -> Mono.usingWhen(
                        Mono.from(connection.beginTransaction()).thenReturn(connection),
                        begun -> work(write, begun),
                        Connection::commitTransaction,
                        (failed, error) -> failed.rollbackTransaction(),
                        Connection::rollbackTransaction));
            case FENCED, SHORT_WAIT, SHORT_LEASE, MINIMUM_HOLD ->
                usesOneCall ? inOneCall(write, requests) : nested(write, requests);
        };
    }

    private Mono<Void> inOneCall(Write write, List<LockRequest> requests) {
        return requests.size() == 1
                ? guard.lockAndWrite(locks, requests.get(0), connection -> work(write, connection))
                : guard.lockAllAndWrite(locks, requests, connection -> work(write, connection));
    }

    private Mono<Void> nested(Write write, List<LockRequest> requests) {
        return requests.isEmpty()
                ? guard.write(connection -> work(write, connection))
                : guard.withLock(locks, requests.get(0), lease -> nested(write, requests.subList(1, requests.size())));
    }

    /** A reentrant call keeps the connection, because a second transaction would wait for this one. */
    private Mono<Void> work(Write write, Connection connection) {
        Function<Write, Mono<Void>> calls = nested -> nested.locks().equals(write.locks())
                ? guard.withLock(locks, nested.requests().get(0), lease -> work(nested, connection))
                : run(nested);
        return ReactorSession.work(write, action -> action.apply(connection), calls);
    }

    private Mono<Void> borrow(Function<Connection, Mono<Void>> action) {
        return Mono.usingWhen(pool.create(), action, Connection::close);
    }

    @Override
    public void close() {
        // A driver fails to close a connection that the scenario has just cut.
        pool.disposeLater().onErrorComplete(AbortedException.class).block(Patience.LIMIT);
    }
}
