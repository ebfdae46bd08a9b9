package io.reactivelock.postgresql;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.LockedTablesContract;
import io.reactivelock.testservers.LostReplyContract;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.Refusal;
import io.reactivelock.testservers.RestartContract;
import io.reactivelock.testservers.SharedFateContract;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Tests lost replies, a restart and a backup on a server that only this class uses. */
@Tag("full")
class PostgresOutcomesTest implements LostReplyContract, RestartContract, LockedTablesContract, SharedFateContract {
    @AutoClose
    private static PostgresServer server;

    private final PostgresFixture fixture = new PostgresFixture(server);
    private final TcpProxy proxy = TcpProxy.to(server.host(), server.port());
    private final List<ConnectionPool> pools = new ArrayList<>();
    private final LockBackend backend = open(fixture.factory(proxy.host(), proxy.port(), Map.of()), PATIENCE);

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
    }

    @AfterEach
    void close() {
        backend.close().block(PATIENCE);
        pools.forEach(pool -> pool.close().onErrorComplete().block(PATIENCE)); // some connections were cut
        proxy.close();
        fixture.close();
    }

    private synchronized LockBackend open(ConnectionFactory factory, Duration replyTimeout) {
        ConnectionPool pool = PostgresFixture.pool(factory, 10);
        pools.add(pool);
        return PostgresLockBackend.create(pool).replyTimeout(replyTimeout);
    }

    @Override
    public TcpProxy proxy() {
        return proxy;
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public LockBackend direct() {
        return fixture.backend;
    }

    /** The setting reaches only new sessions, so the fixture's own session can undo it. */
    @Override
    public List<Refusal> refusals() {
        String alter = "ALTER ROLE CURRENT_USER SET default_transaction_read_only = ";
        return List.of(
                new Refusal("read-only", () -> fixture.execute(alter + "on"), () -> fixture.execute(alter + "off")));
    }

    @Override
    public LockBackend newBackend() {
        return open(fixture.factory(), PATIENCE);
    }

    @Override
    public void restartServer() {
        server.restart();
    }

    @Override
    public LockBackend impatientBackend(Duration replyTimeout) {
        return open(fixture.factory(), replyTimeout);
    }

    @Override
    public LockBackend backendOnSmallPool(Duration claimTime) {
        ConnectionPool pool = PostgresFixture.pool(fixture.factory(), 2);
        pools.add(pool);
        return PostgresLockBackend.create(pool).claimTime(claimTime).replyTimeout(PATIENCE.multipliedBy(2));
    }

    @Override
    public AutoCloseable lockTables() {
        return lockRows("LOCK TABLE reactive_lock IN SHARE MODE");
    }

    @Override
    public AutoCloseable lockRows(String query) {
        Connection backup = get(Mono.from(fixture.factory().create()));
        Flux.from(backup.createStatement("BEGIN; " + query).execute())
                .flatMap(Result::getRowsUpdated)
                .blockLast(PATIENCE);
        return () -> Mono.from(backup.close()).block(PATIENCE);
    }

    @Override
    public long blockedSessions() {
        return Long.parseLong(fixture.query("SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'"));
    }
}
