package io.reactivelock.quarkus.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.pgguard.internal.ClientInternals;
import io.reactivelock.pgguard.internal.ConnectionOwner;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.testservers.PostgresServer;
import io.smallrye.common.vertx.VertxContext;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlClient;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.TransactionPropagation;
import io.vertx.sqlclient.Tuple;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Runs the extension's part of a reactive pool without Quarkus, on the version of Vert.x that Quarkus has. */
class ReactivePoolFenceTest {
    private static final String SELL = "UPDATE item SET sold = sold + 1";
    private static final String READ = "SELECT sold FROM item";
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Vertx VERTX = Vertx.vertx();

    private final Pool primary = pool("off", PATIENCE);

    @BeforeEach
    void createTables() throws Exception {
        await(primary.query("""
                DROP TABLE IF EXISTS item, fencing_guard;
                CREATE TABLE item AS SELECT 0 AS sold;
                CREATE TABLE fencing_guard AS SELECT 'item' AS resource, 6::int8 AS token""").execute());
    }

    @AfterAll
    static void stop() throws Exception {
        await(VERTX.close());
    }

    @Test
    void eachUseOfTheGuardsPoolJoinsTheTransaction() throws Exception {
        int inside = rolledBack(() -> primary.query(SELL)
                .execute()
                .compose(_ -> primary.preparedQuery(SELL).execute())
                .compose(_ -> primary.withConnection(own -> own.query(SELL).execute()))
                .compose(_ -> primary.withTransaction(own -> own.query(SELL).execute()))
                .compose(_ -> primary.withTransaction(
                        TransactionPropagation.CONTEXT, own -> own.query(SELL).execute()))
                .compose(_ -> sold(primary))
                .compose(sold -> primary.query(SELL).execute().map(sold)));

        assertThat(inside).isEqualTo(5);
        assertThat(await(sold(primary))).isZero();
    }

    @Test
    void anotherPoolOnlyReads() throws Exception {
        Pool other = pool("off", PATIENCE);

        assertThat(rolledBack(() -> sold(other))).isZero();
        assertThatThrownBy(() -> rolledBack(() -> other.query(SELL).execute()))
                .hasMessageContaining("cannot protect a write");
        assertThatThrownBy(() -> rolledBack(() -> other.withConnection(own -> own.query(SELL).execute())))
                .hasMessageContaining("cannot protect a write");
    }

    @Test
    void anotherPoolCallsAFunctionButNoProcedure() throws Exception {
        Pool other = pool("off", PATIENCE);

        Integer sold = rolledBack(() -> other.query("SELECT abs(-1)").execute().compose(_ -> sold(other)));

        assertThat(sold).isZero();
        assertThatThrownBy(() -> rolledBack(() -> other.query("CALL sell()").execute()))
                .hasMessageContaining("cannot protect a write");
    }

    @Test
    void aHolderReadsAReplicaOnlyOnceItShowsTheToken() throws Exception {
        Pool lagging = pool("on", Duration.ofMillis(100));
        Pool replica = pool("on", PATIENCE);

        assertThat(await(sold(lagging))).isZero();
        assertThatThrownBy(() -> rolledBack(() -> sold(lagging))).hasMessageContaining("has not caught up");
        assertThatThrownBy(() -> rolledBack(lagging::getConnection)).hasMessageContaining("has not caught up");

        Future<Integer> read = start(() -> replica.preparedQuery(READ + " WHERE sold >= $1")
                .execute(Tuple.of(0))
                .map(rows -> rows.iterator().next().getInteger(0)));
        await(primary.query(SELL + "; UPDATE fencing_guard SET token = 7").execute());

        assertThat(await(read)).isOne();
        assertThat(rolledBack(() -> sold(lagging))).isOne();
    }

    @Test
    void aDecoratedPoolKeepsItsSizeAndCloses() throws Exception {
        assertThat(ClientInternals.maxSize(primary)).isEqualTo(2);

        await(primary.close());

        assertThatThrownBy(() -> await(sold(primary))).hasMessageContaining("closed");
    }

    @Locked("item")
    void sell() {}

    private <T> T rolledBack(Supplier<Future<T>> body) throws Exception {
        return await(start(body));
    }

    /** Runs a body like a fenced method with the token 7, in a transaction that is then rolled back. */
    @SuppressWarnings("unchecked") // the item of the body
    private <T> Future<T> start(Supplier<Future<T>> body) throws NoSuchMethodException {
        LockedMethod method = LockedMethod.of(getClass().getDeclaredMethod("sell"), LockRequest.of("item"));
        Pool inner = ClientInternals.undecorated(primary);
        Promise<T> result = Promise.promise();
        VertxContext.getOrCreateDuplicatedContext(VERTX).runOnContext(_ -> inner.withConnection(connection -> connection
                        .begin()
                        .compose(transaction -> Future.fromCompletionStage(
                                        JoinedTransaction.around(method, new Session(inner, connection), () -> uni(body))
                                                .subscribeAsCompletionStage(),
                                        Vertx.currentContext())
                                .eventually((Supplier<Future<Void>>) transaction::rollback)))
                .onSuccess(item -> result.complete((T) item))
                .onFailure(result::fail));
        return result.future();
    }

    /** Like the guard's handle, the connection ignores a borrower's {@code close()}. */
    private record Session(Pool pool, SqlConnection connection) implements ConnectionOwner {
        @Override
        public SqlConnection connectionFrom(Pool other) {
            return other != pool
                    ? null
                    : (SqlConnection) Proxies.create(
                            (_, method, arguments) -> method.getName().equals("close")
                                    ? ReactivePoolFence.reply(Future.succeededFuture(), method, arguments)
                                    : Proxies.forward(connection, method, arguments),
                            SqlConnection.class);
        }

        @Override
        public Map<String, FencingToken> tokens() {
            return Map.of("item", new FencingToken(7, new Holder(1, 1)));
        }
    }

    private static Pool pool(String readOnly, Duration lockTimeout) {
        PostgresServer server = PostgresServer.shared();
        PgConnectOptions options = new PgConnectOptions()
                .setHost(server.host())
                .setPort(server.port())
                .setDatabase(server.database())
                .setUser(server.username())
                .setPassword(server.password())
                .addProperty("default_transaction_read_only", readOnly);
        Pool pool = Pool.pool(VERTX, options, new PoolOptions().setMaxSize(readOnly.equals("on") ? 1 : 2));
        ReactivePoolFence.install(
                new Datasource<>(pool, List.of("shop")),
                FencingGuardOptions.defaults().replyTimeout(PATIENCE.multipliedBy(2)).lockTimeout(lockTimeout));
        return pool;
    }

    private static Future<Integer> sold(SqlClient client) {
        return client.query(READ).execute().map(rows -> rows.iterator().next().getInteger(0));
    }

    private static <T> Uni<T> uni(Supplier<Future<T>> call) {
        return Uni.createFrom().completionStage(() -> call.get().toCompletionStage());
    }

    private static <T> T await(Future<T> call) throws Exception {
        return call.toCompletionStage().toCompletableFuture().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }
}
