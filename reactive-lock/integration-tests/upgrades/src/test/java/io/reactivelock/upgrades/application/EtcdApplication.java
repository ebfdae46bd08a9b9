package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.Scenario.PATIENCE;

import io.reactivelock.etcd.EtcdLockBackend;
import io.reactivelock.spi.LockBackend;
import java.util.List;

/** The address is an endpoint. */
public final class EtcdApplication implements Application {
    private final LockBackend backend;

    public EtcdApplication(List<String> address) {
        backend = EtcdLockBackend.create(address.get(0)).replyTimeout(PATIENCE);
    }

    @Override
    public LockBackend backend() {
        return backend;
    }
}
