package io.reactivelock.fencing.mutiny;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.testservers.PostgresServer;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Context;
import io.vertx.core.impl.ContextInternal;
import io.vertx.mutiny.core.Vertx;
import io.vertx.mutiny.sqlclient.Pool;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnectOptions;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Supplier;
import org.hibernate.reactive.mutiny.Mutiny;

/** An application with one pool for Hibernate Reactive and the guard, as in Quarkus. */
final class Shop implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofMinutes(2);

    final Vertx vertx = Vertx.vertx();
    final Pool pool;
    final MutinyFencingGuard guard;
    final Mutiny.SessionFactory factory;
    final FencedSessions sessions;

    Shop(SqlConnectOptions database, String... setUp) {
        pool = Pool.pool(vertx, database, new PoolOptions().setMaxSize(4));
        for (String statement : setUp) {
            await(pool.query(statement).execute());
        }
        await(pool.query("CREATE TABLE item (sku varchar(64) PRIMARY KEY, sold int)")
                .execute());
        guard = MutinyFencingGuard.create(
                pool,
                FencingGuardOptions.defaults()
                        .replyTimeout(PATIENCE.multipliedBy(3))
                        .idleInTransactionTimeout(PATIENCE.multipliedBy(3))
                        .lockTimeout(PATIENCE.multipliedBy(2)));
        await(guard.createSchema());
        factory = SharedPool.sessionFactory(vertx.getDelegate(), pool.getDelegate(), Item.class);
        sessions = FencedSessions.create(guard, factory);
    }

    static Shop onPostgres(PostgresServer server) {
        String schema = "mutiny_" + Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
        return new Shop(
                new PgConnectOptions()
                        .setHost(server.host())
                        .setPort(server.port())
                        .setDatabase(server.database())
                        .setUser(server.username())
                        .setPassword(server.password())
                        .addProperty("search_path", schema),
                "CREATE SCHEMA " + schema);
    }

    /** Builds and subscribes to a call on a new duplicated context, as Quarkus does for a request. */
    <T> Uni<T> request(Supplier<Uni<? extends T>> call) {
        Context context = ((ContextInternal) vertx.getDelegate().getOrCreateContext()).duplicate();
        return Uni.createFrom().deferred(call).runSubscriptionOn(task -> context.runOnContext(nothing -> task.run()));
    }

    long number(String query) {
        return await(pool.query(query).execute()).iterator().next().getLong(0);
    }

    static <T> T await(Uni<T> call) {
        return call.await().atMost(PATIENCE);
    }

    @Override
    public void close() {
        factory.close();
        await(vertx.close());
    }
}
