package io.reactivelock.jdbc;

import static io.reactivelock.Waiting.PATIENCE;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.LockedTablesContract;
import io.reactivelock.testservers.LostReplyContract;
import io.reactivelock.testservers.NetworkFaultContract;
import io.reactivelock.testservers.RestartContract;
import io.reactivelock.testservers.SharedFateContract;
import io.reactivelock.testservers.TcpProxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;

/** Cut connections, lost replies, a restart and a backup, on a server of the test class. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class Faults
        implements NetworkFaultContract, LostReplyContract, RestartContract, LockedTablesContract, SharedFateContract {
    Store store;
    private TcpProxy proxy;
    private LockBackend backend;
    private LockBackend direct;

    abstract Store newStore();

    @BeforeEach
    void open() {
        store = newStore();
        proxy = TcpProxy.to(store.host, store.port);
        backend = store.backend(proxy);
        direct = store.backend();
        backend.connect().block(PATIENCE);
    }

    @AfterEach
    void close() {
        proxy.heal();
        store.close();
        proxy.close();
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
        return direct;
    }

    @Override
    public int bytesBetweenCuts() {
        return 97;
    }

    @Override
    public LockBackend newBackend() {
        return store.backend();
    }

    @Override
    public LockBackend backendOnSmallPool(Duration claimTime) {
        return store.backend().claimTime(claimTime).replyTimeout(PATIENCE.multipliedBy(2));
    }

    @Override
    public AutoCloseable lockRows(String query) throws SQLException {
        Connection session = store.connect();
        session.setAutoCommit(false);
        try (Statement statement = session.createStatement()) {
            statement.execute(query);
        }
        return session;
    }

    @Override
    public LockBackend impatientBackend(Duration replyTimeout) {
        return store.backend().replyTimeout(replyTimeout);
    }
}
