package io.reactivelock.generated.conformance;

import io.reactivelock.LockRequest;
import io.reactivelock.conformance.Call;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.Patience;
import io.reactivelock.conformance.Session;
import io.reactivelock.conformance.Step;
import io.reactivelock.conformance.Subject;
import io.reactivelock.conformance.Write;
import io.reactivelock.fencing.mutiny.MutinyFencingGuard;
import io.reactivelock.mutiny.MutinyLease;
import io.reactivelock.mutiny.MutinyLockClient;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.mutiny.sqlclient.Pool;
import io.vertx.mutiny.sqlclient.SqlClient;
import io.vertx.mutiny.sqlclient.Tuple;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnectOptions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

final class MutinySubject implements Subject {
    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(2));
    private final Context caller = vertx.getOrCreateContext();
    private final Pool pool;
    private final MutinyFencingGuard guard;
    private final MutinyLockClient locks;
    private final boolean usesOneCall;

    MutinySubject(Environment environment, boolean usesOneCall) {
        this.pool = Pool.newInstance(io.vertx.sqlclient.Pool.pool(
                vertx,
                SqlConnectOptions.fromUri(environment.database().vertxUri()),
                new PoolOptions().setMaxSize(Environment.POOL_SIZE)));
        this.guard = MutinyFencingGuard.create(pool, environment.options());
        this.locks = MutinyLockClient.create(environment.locks());
        this.usesOneCall = usesOneCall;
    }

    @Override
    public Call call(Write write) {
        CompletableFuture<Void> result = run(write)
                .runSubscriptionOn(task -> caller.runOnContext(now -> task.run()))
                .subscribeAsCompletionStage();
        return new Call(result, () -> result.cancel(true));
    }

    private Uni<Void> run(Write write) {
        List<LockRequest> requests = write.requests();
        return switch (write.mode()) {
            case PLAIN -> work(write, pool);
            case UNFENCED -> locks.withLock(requests.get(0), lease -> work(write, pool));
            case AUTO_COMMIT -> guard.withLock(locks, requests.get(0), lease -> updates(write, lease));
            case TRANSACTION -> pool.withTransaction(connection -> work(write, connection));
            case FENCED, SHORT_WAIT, SHORT_LEASE, MINIMUM_HOLD ->
                usesOneCall ? inOneCall(write, requests) : nested(write, requests);
        };
    }

    private Uni<Void> inOneCall(Write write, List<LockRequest> requests) {
        return requests.size() == 1
                ? guard.lockAndWrite(locks, requests.get(0), connection -> work(write, connection))
                : guard.lockAllAndWrite(locks, requests, connection -> work(write, connection));
    }

    private Uni<Void> nested(Write write, List<LockRequest> requests) {
        return guard.withLock(
                locks,
                requests.get(0),
                lease -> requests.size() == 1
                        ? guard.write(lease, connection -> work(write, connection))
                        : nested(write, requests.subList(1, requests.size())));
    }

    private Uni<Void> work(Write write, SqlClient connection) {
        return new Work(connection).run(write.steps());
    }

    private Uni<Void> updates(Write write, MutinyLease lease) {
        return new Work(pool) {
            @Override
            public Uni<Void> execute(String sql) {
                return guard.update(lease, sql, Tuple.tuple()).replaceWithVoid();
            }
        }.run(write.steps());
    }

    @Override
    public void close() {
        Patience.outcome(vertx.close().toCompletionStage().toCompletableFuture());
    }

    private class Work implements Session<Uni<Void>> {
        private final SqlClient connection;

        private io.smallrye.mutiny.Context carried = io.smallrye.mutiny.Context.empty();

        Work(SqlClient connection) {
            this.connection = connection;
        }

        @Override
        public Uni<Void> run(List<Step> steps) {
            return Uni.createFrom().context(context -> {
                carried = context;
                return Session.super.run(steps);
            });
        }

        @Override
        public Uni<Void> then(Uni<Void> first, Supplier<Uni<Void>> second) {
            return first.chain(second::get);
        }

        @Override
        public Uni<Void> execute(String sql) {
            return connection.query(sql).execute().replaceWithVoid();
        }

        @Override
        public Uni<Void> query(String sql, LongConsumer result) {
            return connection
                    .query(sql)
                    .execute()
                    .invoke(rows -> result.accept(rows.iterator().next().getLong(0)))
                    .replaceWithVoid();
        }

        /** Continues on the context that runs the work, so that a wrong one stays visible. */
        @Override
        public Uni<Void> await(CompletableFuture<?> future) {
            return Uni.createFrom().deferred(() -> {
                Context current = vertx.getOrCreateContext();
                return Uni.createFrom()
                        .completionStage(future)
                        .emitOn(task -> current.runOnContext(now -> task.run()))
                        .replaceWithVoid();
            });
        }

        @Override
        public Uni<Void> call(Write nested) {
            return MutinySubject.this.run(nested);
        }

        @Override
        public Uni<Void> reenter(Write nested) {
            return guard.withLock(locks, nested.requests().get(0), lease -> run(nested.steps()));
        }

        @Override
        public CompletableFuture<?> callAfter(CompletableFuture<?> signal, Write later) {
            return then(await(signal), () -> call(later)).subscribeAsCompletionStage(carried);
        }

        @Override
        public CompletableFuture<?> executeAfter(CompletableFuture<?> signal, String sql) {
            return then(await(signal), () -> execute(sql)).subscribeAsCompletionStage();
        }

        @Override
        public boolean isInCallersContext() {
            return caller.equals(Vertx.currentContext());
        }
    }
}
