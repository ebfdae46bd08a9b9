package io.reactivelock.generated.conformance;

import io.reactivelock.LockRequest;
import io.reactivelock.conformance.Address;
import io.reactivelock.conformance.Call;
import io.reactivelock.conformance.Environment;
import io.reactivelock.conformance.Patience;
import io.reactivelock.conformance.Server;
import io.reactivelock.conformance.Session;
import io.reactivelock.conformance.Subject;
import io.reactivelock.conformance.Write;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.vertx.VertxLease;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.internal.ContextInternal;
import io.vertx.mysqlclient.MySQLConnectOptions;
import io.vertx.mysqlclient.SslMode;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlClient;
import io.vertx.sqlclient.SqlConnectOptions;
import io.vertx.sqlclient.Tuple;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

final class VertxSubject implements Subject {
    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(2));
    private final Context caller = vertx.getOrCreateContext();
    private final Pool pool;
    private final VertxFencingGuard guard;
    private final VertxLockClient locks;
    private final boolean usesOneCall;

    VertxSubject(Environment environment, boolean usesOneCall) {
        Address database = environment.database();
        SqlConnectOptions options = database.server() == Server.POSTGRESQL
                ? PgConnectOptions.fromUri(database.vertxUri())
                : MySQLConnectOptions.fromUri(database.vertxUri()).setSslMode(SslMode.DISABLED);
        this.pool = Pool.pool(vertx, options, new PoolOptions().setMaxSize(Environment.POOL_SIZE));
        this.guard = VertxFencingGuard.create(pool, environment.options());
        this.locks = VertxLockClient.create(vertx, environment.locks());
        this.usesOneCall = usesOneCall;
    }

    /** A Vert.x future cannot be cancelled. */
    @Override
    public Call call(Write write) {
        CompletableFuture<Void> result = new CompletableFuture<>();
        caller.runOnContext(started -> run(write, locks).onComplete(result::complete, result::completeExceptionally));
        return new Call(result, () -> {});
    }

    private Future<Void> run(Write write, VertxLockClient client) {
        List<LockRequest> requests = write.requests();
        return switch (write.mode()) {
            case PLAIN -> work(write, pool, client);
            case UNFENCED -> client.withLock(requests.get(0), lease -> work(write, pool, client.within(lease)));
            case AUTO_COMMIT ->
                guard.withLock(client, requests.get(0), lease -> updates(write, lease, client.within(lease)));
            case TRANSACTION -> pool.withTransaction(connection -> work(write, connection, client));
            case FENCED, SHORT_WAIT, SHORT_LEASE, MINIMUM_HOLD ->
                usesOneCall ? inOneCall(write, requests, client) : nested(write, requests, client);
        };
    }

    private Future<Void> inOneCall(Write write, List<LockRequest> requests, VertxLockClient client) {
        return requests.size() == 1
                ? guard.lockAndWrite(client, requests.get(0), connection -> work(write, connection, client))
                : guard.lockAllAndWrite(client, requests, connection -> work(write, connection, client));
    }

    private Future<Void> nested(Write write, List<LockRequest> requests, VertxLockClient client) {
        return guard.withLock(
                client,
                requests.get(0),
                lease -> requests.size() == 1
                        ? guard.write(lease, connection -> work(write, connection, client.within(lease)))
                        : nested(write, requests.subList(1, requests.size()), client.within(lease)));
    }

    private Future<Void> work(Write write, SqlClient connection, VertxLockClient client) {
        return new Work(connection, client).run(write.steps());
    }

    private Future<Void> updates(Write write, VertxLease lease, VertxLockClient client) {
        return new Work(pool, client) {
            @Override
            public Future<Void> execute(String sql) {
                return guard.update(lease.name(), lease.token(), sql, Tuple.tuple())
                        .mapEmpty();
            }
        }.run(write.steps());
    }

    @Override
    public void close() {
        Patience.outcome(vertx.close().toCompletionStage().toCompletableFuture());
    }

    private class Work implements Session<Future<Void>> {
        private final SqlClient connection;
        private final VertxLockClient client;

        Work(SqlClient connection, VertxLockClient client) {
            this.connection = connection;
            this.client = client;
        }

        @Override
        public Future<Void> then(Future<Void> first, Supplier<Future<Void>> second) {
            return first.compose(done -> second.get());
        }

        @Override
        public Future<Void> execute(String sql) {
            return connection.query(sql).execute().mapEmpty();
        }

        @Override
        public Future<Void> query(String sql, LongConsumer result) {
            return connection.query(sql).execute().map(rows -> {
                result.accept(rows.iterator().next().getLong(0));
                return null;
            });
        }

        /** Continues on the context that runs the work, so that a wrong one stays visible. */
        @Override
        public Future<Void> await(CompletableFuture<?> future) {
            return Future.fromCompletionStage(future, vertx.getOrCreateContext())
                    .mapEmpty();
        }

        @Override
        public Future<Void> call(Write nested) {
            return VertxSubject.this.run(nested, client);
        }

        @Override
        public Future<Void> reenter(Write nested) {
            return guard.withLock(client, nested.requests().get(0), lease -> run(nested.steps()));
        }

        @Override
        public CompletableFuture<?> callAfter(CompletableFuture<?> signal, Write later) {
            return then(await(signal), () -> call(later)).toCompletionStage().toCompletableFuture();
        }

        @Override
        public CompletableFuture<?> executeAfter(CompletableFuture<?> signal, String sql) {
            return then(await(signal), () -> execute(sql)).toCompletionStage().toCompletableFuture();
        }

        @Override
        public boolean isInCallersContext() {
            return caller.equals(ContextInternal.current().unwrap());
        }
    }
}
