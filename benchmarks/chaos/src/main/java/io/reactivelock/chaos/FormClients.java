package io.reactivelock.chaos;

import io.r2dbc.spi.Connection;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.vertx.VertxLockClient;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Makes the call of each {@link Form} as an application does. */
final class FormClients {
    /** Leaves time for a second attempt, which is due one lease time after the first. */
    private static final Duration JOB_PERIOD = Load.LEASE_TIME.multipliedBy(3);

    private final SplitBackend store;
    private final LockClient locks;
    private final ChaosDatabase database;
    private final R2dbcFencingGuard reactorGuard;
    private final VertxLockClient vertxLocks;
    private final VertxFencingGuard vertxGuard;
    private final MutinyLockClient mutinyLocks;
    private final MutinyFencingGuard mutinyGuard;
    private final SpringApp spring;

    /** @param store the store beneath {@code locks} */
    FormClients(
            SplitBackend store,
            LockClient locks,
            ChaosDatabase database,
            Vertx vertx,
            Pool vertxPool,
            FencingGuardOptions options,
            SpringApp spring) {
        this.store = store;
        this.locks = locks;
        this.database = database;
        this.reactorGuard = R2dbcFencingGuard.create(database.connections(), options);
        this.vertxLocks = VertxLockClient.create(vertx, locks);
        this.vertxGuard = VertxFencingGuard.create(vertxPool, options);
        this.mutinyLocks = MutinyLockClient.create(locks);
        this.mutinyGuard = MutinyFencingGuard.create(io.vertx.mutiny.sqlclient.Pool.newInstance(vertxPool), options);
        this.spring = spring;
    }

    /** Returns the store of the form's lock client. */
    SplitBackend store(Form form) {
        return switch (form.client()) {
            case PLAIN -> store;
            case SPRING -> spring.store();
        };
    }

    /** Locks the call's resources, runs its work, and emits the work's value. A skipped job completes empty. */
    Mono<Long> call(Form form, FormCall call) {
        List<LockRequest> requests =
                call.resources().stream().map(Load::request).toList();
        LockRequest request = requests.get(0);
        String name = request.name();
        Function<Connection, Mono<Long>> inReactor = connection -> call.work(new R2dbcStatements(connection));
        Function<SqlConnection, Future<Long>> inVertx = connection -> Future.fromCompletionStage(
                call.work(new VertxStatements(connection)).toFuture());
        Function<io.vertx.mutiny.sqlclient.SqlConnection, Uni<? extends Long>> inMutiny = connection -> Uni.createFrom()
                .completionStage(() ->
                        call.work(new VertxStatements(connection.getDelegate())).toFuture());
        return switch (form) {
            case REACTOR_LOCK_AND_WRITE -> reactorGuard.lockAndWrite(locks, request, inReactor);
            case REACTOR_LOCK_ALL_AND_WRITE -> reactorGuard.lockAllAndWrite(locks, requests, inReactor);
            case VERTX_LOCK_AND_WRITE -> VertxCalls.mono(() -> vertxGuard.lockAndWrite(vertxLocks, request, inVertx));
            case VERTX_LOCK_ALL_AND_WRITE ->
                VertxCalls.mono(() -> vertxGuard.lockAllAndWrite(vertxLocks, requests, inVertx));
            case MUTINY_LOCK_AND_WRITE -> mono(() -> mutinyGuard.lockAndWrite(mutinyLocks, request, inMutiny));
            case MUTINY_LOCK_ALL_AND_WRITE -> mono(() -> mutinyGuard.lockAllAndWrite(mutinyLocks, requests, inMutiny));
            case LOCKED_R2DBC_TRANSACTION -> spring.service().r2dbcTransaction(name, call);
            case LOCKED_R2DBC_AUTO_COMMIT -> spring.service().r2dbcAutoCommit(name, call);
            case LOCKED_JDBC_TRANSACTION -> blocking(() -> spring.service().jdbcTransaction(name, call));
            case LOCKED_JDBC_AUTO_COMMIT -> blocking(() -> spring.service().jdbcAutoCommit(name, call));
            case LOCKED_IN_R2DBC_TRANSACTION -> spring.caller().overR2dbc(name, call);
            case LOCKED_IN_JDBC_TRANSACTION -> blocking(() -> spring.caller().overJdbc(name, call));
            case LOCKED_JOB -> spring.service().job(name, currentPeriod(), call);
            case LOCK_ALONE -> locks.withLock(request, lease -> call.work(database));
        };
    }

    /** All workers share the wall clock, which the faults move only for Redis. */
    private static Instant currentPeriod() {
        long now = System.currentTimeMillis();
        return Instant.ofEpochMilli(now - (now % JOB_PERIOD.toMillis()));
    }

    private static Mono<Long> mono(Supplier<Uni<Long>> call) {
        return Mono.fromFuture(() -> call.get().subscribeAsCompletionStage());
    }

    private static Mono<Long> blocking(Supplier<Long> call) {
        return Mono.fromSupplier(call).subscribeOn(Schedulers.boundedElastic());
    }
}
