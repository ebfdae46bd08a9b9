package io.reactivelock.pgguard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlServer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.mysqlclient.MySQLBuilder;
import io.vertx.mysqlclient.MySQLConnectOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A Vertx, and a database of a MySQL or MariaDB server with the guard's schema and a table {@code account}. */
final class MySqlFixture implements AutoCloseable {
    private static final Map<MySqlServer, MySqlDatabase> SHARED = new HashMap<>();

    final Vertx vertx = Vertx.vertx();

    synchronized MySqlDatabase shared(MySqlServer server) {
        return SHARED.computeIfAbsent(server, key -> prepared(server.newDatabase()));
    }

    MySqlDatabase prepared(MySqlDatabase database) {
        await(VertxFencingGuard.create(pool(database, 1)).createSchema());
        database.execute("CREATE TABLE account (id VARCHAR(100) PRIMARY KEY, amount BIGINT NOT NULL)");
        return database;
    }

    Pool pool(MySqlDatabase database, int size) {
        return pool(database, size, "DO 0");
    }

    /** Returns a pool that runs a statement on each new connection. */
    Pool pool(MySqlDatabase database, int size, String first) {
        return MySQLBuilder.pool()
                .with(new PoolOptions().setMaxSize(size))
                .connectingTo(MySQLConnectOptions.fromUri(database.vertxUri()).setCachePreparedStatements(true))
                .withConnectHandler(
                        connection -> connection.query(first).execute().onSuccess(done -> connection.close()))
                .using(vertx)
                .build();
    }

    @Override
    public void close() {
        await(vertx.close());
    }

    static <T> T await(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(2, TimeUnit.MINUTES)
                .join();
    }

    static void assertFails(Future<?> call, Kind kind, String message) {
        assertThatThrownBy(() -> await(call))
                .cause()
                .hasMessageContaining(message)
                .isInstanceOfSatisfying(
                        FencingGuardException.class,
                        e -> assertThat(e.kind()).describedAs(e.getMessage()).isEqualTo(kind));
    }

    static void assertStale(Future<?> call) {
        assertThatThrownBy(() -> await(call)).cause().isInstanceOf(StaleTokenException.class);
    }
}
