package io.reactivelock.jdbc;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.LockedTablesContract;
import io.reactivelock.testservers.LostReplyContract;
import io.reactivelock.testservers.NetworkFaultContract;
import io.reactivelock.testservers.RestartContract;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;

/** Cut connections, lost replies, a restart and a backup, on a server of the test class. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class Faults implements NetworkFaultContract, LostReplyContract, RestartContract, LockedTablesContract {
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
        backend.connect().block(Store.PATIENCE);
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
    public LockBackend impatientBackend(Duration replyTimeout) {
        return store.backend().replyTimeout(replyTimeout);
    }
}
