package io.reactivelock.fencing.mutiny;

import static io.reactivelock.Waiting.PATIENCE;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.testservers.PostgresServer;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.mutiny.sqlclient.Pool;
import io.vertx.mutiny.sqlclient.SqlClient;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.Row;
import io.vertx.sqlclient.SqlConnectOptions;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;
import org.hibernate.reactive.mutiny.Mutiny;

/**
 * An application with one pool for Hibernate Reactive and the guard, as in Quarkus. The pom runs it on Vert.x 4 and 5.
 * Mutiny's SQL client stays that for Vert.x 4, so on version 5 it only carries the pool and the connections.
 */
final class Shop implements AutoCloseable {
    static final boolean IS_VERTX_4 = Vertx.class.getResource("/io/vertx/core/impl/ContextInternal.class") != null;

    static final FencingGuardOptions PATIENT = FencingGuardOptions.defaults()
            .cleanupAge(Duration.ZERO)
            .replyTimeout(PATIENCE.multipliedBy(3))
            .idleInTransactionTimeout(PATIENCE.multipliedBy(3))
            .lockTimeout(PATIENCE.multipliedBy(2));

    final Vertx vertx = Vertx.vertx();
    final SqlConnectOptions database;
    final Pool pool;
    final MutinyFencingGuard guard;
    final Mutiny.SessionFactory factory;
    final FencedSessions sessions;

    Shop(SqlConnectOptions database, String... setUp) {
        this.database = database;
        pool = Pool.newInstance(io.vertx.sqlclient.Pool.pool(vertx, database, new PoolOptions().setMaxSize(4)));
        for (String statement : setUp) {
            await(send(pool, statement));
        }
        await(send(pool, "CREATE TABLE item (sku varchar(64) PRIMARY KEY, sold int)"));
        guard = MutinyFencingGuard.create(pool, PATIENT);
        await(guard.createSchema());
        factory = SharedPool.sessionFactory(vertx, pool.getDelegate(), Item.class);
        sessions = FencedSessions.create(guard, factory);
    }

    static Shop onPostgres(PostgresServer server) {
        String schema = newSchemaName();
        return new Shop(options(server, schema), "CREATE SCHEMA " + schema);
    }

    static String newSchemaName() {
        return "mutiny_" + Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
    }

    static PgConnectOptions options(PostgresServer server, String schema) {
        return new PgConnectOptions()
                .setHost(server.host())
                .setPort(server.port())
                .setDatabase(server.database())
                .setUser(server.username())
                .setPassword(server.password())
                .addProperty("search_path", schema);
    }

    /** Builds and subscribes to a call on a new duplicated context, as Quarkus does for a request. */
    <T> Uni<T> request(Supplier<Uni<? extends T>> call) {
        Context context = (Context) internal(vertx.getOrCreateContext(), "duplicate");
        return Uni.createFrom().deferred(call).runSubscriptionOn(task -> context.runOnContext(nothing -> task.run()));
    }

    long number(String query) {
        return await(number(pool, query));
    }

    static Uni<Long> number(SqlClient client, String query) {
        return IS_VERTX_4
                ? client.query(query)
                        .execute()
                        .map(rows -> rows.iterator().next().getLong(0))
                : ofDelegate(client, query).map(rows -> rows.iterator().next().getLong(0));
    }

    static Uni<?> send(SqlClient client, String sql) {
        return IS_VERTX_4 ? client.preparedQuery(sql).execute() : ofDelegate(client, sql);
    }

    static Uni<? extends Iterable<Row>> ofDelegate(SqlClient client, String sql) {
        return Uni.createFrom()
                .completionStage(() -> client.getDelegate().query(sql).execute().toCompletionStage());
    }

    /** Returns the local data of the current context, in which Quarkus keeps the state of a request. */
    @SuppressWarnings("unchecked") // the result of localContextData
    static Map<Object, Object> requestData() {
        return (Map<Object, Object>) internal(Vertx.currentContext(), "localContextData");
    }

    private static Object internal(Context context, String method) {
        try {
            return Class.forName("io.vertx.core." + (IS_VERTX_4 ? "impl" : "internal") + ".ContextInternal")
                    .getMethod(method)
                    .invoke(context);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    static <T> T await(Uni<T> call) {
        return call.await().atMost(PATIENCE);
    }

    @Override
    public void close() {
        factory.close();
        await(Uni.createFrom().completionStage(vertx.close().toCompletionStage()));
    }
}
