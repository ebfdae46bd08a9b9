package io.reactivelock.fencing.mutiny;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.fencing.mutiny.Shop.await;

import io.reactivelock.LockRequest;
import io.reactivelock.fencing.postgresql.internal.PostgresSchema;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PostgresServer;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Vertx;
import io.vertx.mutiny.sqlclient.Pool;
import io.vertx.mutiny.sqlclient.SqlClient;
import io.vertx.mutiny.sqlclient.SqlConnection;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.Row;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * A PostgreSQL schema with an enforced table of items, each of which is named like its lock. A trigger records the
 * {@code synchronous_commit} of each advance.
 */
final class Stock implements AutoCloseable {
    private static final int CONNECTIONS = 2;

    final String schema = Shop.newSchemaName();
    final MutinyLockClient locks = MutinyLockClient.create(InMemoryLockBackend.create());

    private final Vertx vertx = Vertx.vertx();
    private final AtomicInteger items = new AtomicInteger();
    private final List<Pool> pools = new ArrayList<>();
    private final PostgresServer server;
    private Pool admin;

    /** A step of a work, which waits until the test resumes it. */
    static final class Pause {
        private final CompletableFuture<String> session = new CompletableFuture<>();
        private final CompletableFuture<Void> resumed = new CompletableFuture<>();

        Uni<Void> in(SqlConnection connection) {
            return text(connection, "SELECT pg_backend_pid()")
                    .invoke(session::complete)
                    .chain(() -> Uni.createFrom().completionStage(resumed));
        }

        /** Waits until the work has paused, and returns the process id of its session. */
        String awaitSession() {
            return await(Uni.createFrom().completionStage(session));
        }

        void resume() {
            resumed.complete(null);
        }
    }

    Stock(PostgresServer server) {
        this(server, PostgresSchema.SCRIPT);
    }

    Stock(PostgresServer server, String script) {
        this.server = server;
        this.admin = pool(options());
        query("CREATE SCHEMA " + schema);
        runScript(script);
        query("""
                CREATE TABLE item (name text PRIMARY KEY, sold int);
                INSERT INTO item SELECT 'item:' || number, 0 FROM generate_series(1, 100) AS number;
                CREATE TABLE advance (id serial, name text, setting text);
                CREATE FUNCTION record() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$ BEGIN
                    INSERT INTO advance (name, setting) VALUES (NEW.resource, current_setting('synchronous_commit'));
                    RETURN NULL;
                END $$;
                CREATE TRIGGER record AFTER INSERT OR UPDATE ON fencing_guard FOR EACH ROW EXECUTE FUNCTION record()""");
        await(MutinyFencingGuard.create(admin, Shop.PATIENT).enforce("item", "name"));
    }

    /** Concurrent tests queue for the script's lock, which can take longer than its default timeout. */
    void runScript(String script) {
        query("SET LOCAL lock_timeout = '2min';\n" + script);
    }

    PgConnectOptions options() {
        return Shop.options(server, schema);
    }

    Pool pool(PgConnectOptions options) {
        PoolOptions size = new PoolOptions().setMaxSize(CONNECTIONS);
        Pool pool = Pool.newInstance(io.vertx.sqlclient.Pool.pool(vertx, options, size));
        pools.add(pool);
        return pool;
    }

    /** Opens a connection without a guard. */
    SqlConnection connect() {
        return borrow(pool(options()));
    }

    /** Takes a connection until its pool closes. */
    static SqlConnection borrow(Pool pool) {
        return SqlConnection.newInstance(await(Uni.createFrom()
                .completionStage(pool.getDelegate().getConnection().toCompletionStage())));
    }

    /** Closes the pools and connections that a test has opened. */
    void closePools() {
        pools.remove(admin);
        pools.forEach(pool -> pool.getDelegate().close());
        pools.clear();
    }

    /** Creates a guard that has looked up its routines, and has used each connection of its pool. */
    MutinyFencingGuard guard(PgConnectOptions options) {
        MutinyFencingGuard guard = MutinyFencingGuard.create(pool(options), Shop.PATIENT);
        String inner = newItem();
        await(write(guard, newItem(), outer -> sale(guard, inner)));
        return guard;
    }

    /** Sends the test's later queries over new connections, as after a crash or a failover. */
    void reconnect(int port) {
        admin = pool(options().setPort(port));
    }

    String newItem() {
        return "item:" + items.incrementAndGet();
    }

    static LockRequest request(String name) {
        return LockRequest.of(name).waitTime(PATIENCE).leaseTime(PATIENCE.multipliedBy(5));
    }

    <T> Uni<T> write(MutinyFencingGuard guard, String name, Function<SqlConnection, Uni<? extends T>> work) {
        return guard.lockAndWrite(locks, request(name), work);
    }

    Uni<String> sale(MutinyFencingGuard guard, String name) {
        return write(guard, name, connection -> sell(connection, name));
    }

    static Uni<String> sell(SqlConnection connection, String name) {
        return text(connection, "UPDATE item SET sold = sold + 1 WHERE name = '" + name + "'");
    }

    int sold(String name) {
        return Integer.parseInt(query("SELECT sold FROM item WHERE name = '" + name + "'"));
    }

    /** Returns the fence's token, or an empty string if there is no fence. */
    String fence(String name) {
        return query("SELECT token FROM fencing_guard WHERE resource = '" + name + "'");
    }

    /** Returns the {@code synchronous_commit} of each committed advance, separated by spaces. */
    String advances(String name) {
        return query("SELECT setting FROM advance WHERE name = '" + name + "' ORDER BY id");
    }

    /** Advances the fence for another holder, whose token is far above those of the lock client. */
    void takeOver(String name) {
        query("SELECT fencing_guard_advance('" + name + "', ((extract(epoch FROM now()) + 100000) * 1000000)::int8"
                + " + coalesce(max(token), 0), repeat('b', 32), 120000) FROM fencing_guard");
    }

    void terminate(String session) {
        query("SELECT pg_terminate_backend(" + session + ")");
        awaitRow("SELECT 1 WHERE NOT EXISTS (SELECT FROM pg_stat_activity WHERE pid = " + session + ")");
    }

    void awaitRow(String sql) {
        waitUntil(sql, () -> !query(sql).isEmpty());
    }

    /** Runs SQL without a guard. */
    String query(String sql) {
        return await(text(admin, sql));
    }

    /** Emits the first column of each row, separated by spaces. */
    static Uni<String> text(SqlClient client, String sql) {
        return Shop.ofDelegate(client, sql).map(rows -> {
            StringJoiner values = new StringJoiner(" ");
            for (Row row : rows) {
                values.add(String.valueOf(row.getValue(0)));
            }
            return values.toString();
        });
    }

    <T> Uni<T> onEventLoop(Uni<T> call) {
        return call.runSubscriptionOn(task -> vertx.runOnContext(nothing -> task.run()));
    }

    /** Subscribes at once, and returns the outcome. */
    static <T> Uni<T> start(Uni<T> call) {
        return Uni.createFrom().completionStage(call.subscribeAsCompletionStage());
    }

    @Override
    public void close() {
        await(locks.close());
        await(Uni.createFrom().completionStage(vertx.close().toCompletionStage()));
    }
}
