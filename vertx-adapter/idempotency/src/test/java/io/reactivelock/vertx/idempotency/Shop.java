package io.reactivelock.vertx.idempotency;

import static io.reactivelock.Waiting.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.idempotency.IdempotencyOptions;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpProxy;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.mysqlclient.MySQLConnectOptions;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlClient;
import io.vertx.sqlclient.SqlConnectOptions;
import java.net.URLEncoder;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** A database with the guard's schema and a table {@code payment}, which accepts duplicates. */
record Shop(String uri) {

    static Shop on(PostgresServer server) {
        String schema = "shop_" + unique();
        String uri = "postgresql://%s%s@%s:%d/%s?search_path=%s"
                .formatted(
                        URLEncoder.encode(server.username(), UTF_8),
                        server.password().isEmpty() ? "" : ":" + URLEncoder.encode(server.password(), UTF_8),
                        server.host(),
                        server.port(),
                        server.database(),
                        schema);
        return new Shop(uri).prepared("CREATE SCHEMA " + schema);
    }

    static Shop on(MySqlServer server) {
        return new Shop(server.newDatabase().vertxUri()).prepared("DO 0");
    }

    private Shop prepared(String first) {
        Vertx vertx = Vertx.vertx();
        Pool pool = pool(vertx, 1);
        await(pool.query(first)
                .execute()
                .compose(done -> VertxFencingGuard.create(pool).createSchema())
                .compose(done -> pool.query("CREATE TABLE payment (sale VARCHAR(64), receipt VARCHAR(64))")
                        .execute()));
        await(vertx.close());
        return this;
    }

    private SqlConnectOptions options() {
        return uri.startsWith("mysql") ? MySQLConnectOptions.fromUri(uri) : PgConnectOptions.fromUri(uri);
    }

    TcpProxy proxy() {
        return TcpProxy.to(options().getHost(), options().getPort());
    }

    Shop through(TcpProxy proxy) {
        return new Shop(uri.replaceFirst("@[^/]+/", "@" + proxy.host() + ":" + proxy.port() + "/"));
    }

    Pool pool(Vertx vertx, int size) {
        return Pool.pool(vertx, options().setCachePreparedStatements(true), new PoolOptions().setMaxSize(size));
    }

    /** Returns options under which a slow machine causes no 503. */
    static IdempotencyOptions patient(String consumer) {
        return IdempotencyOptions.defaults()
                .consumer(consumer)
                .timeLimit(PATIENCE)
                .maxQueueTime(PATIENCE);
    }

    /** Inserts a payment. Each call has another receipt, so equal responses come from one run. */
    static Future<IdempotentResponse> pay(SqlClient client, String sale) {
        String receipt = unique();
        return client.query("INSERT INTO payment VALUES ('" + sale + "', '" + receipt + "')")
                .execute()
                .map(IdempotentResponse.json(201, JsonObject.of("receipt", receipt))
                        .header("Location", "/payments/" + receipt));
    }

    static long count(SqlClient client, String rows) {
        return await(client.query("SELECT COUNT(*) FROM " + rows).execute())
                .iterator()
                .next()
                .getLong(0);
    }

    static String unique() {
        return UUID.randomUUID().toString().replace("-", "");
    }

    static <T> T await(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                .join();
    }
}
