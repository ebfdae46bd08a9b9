package io.reactivelock.upgrades.application;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.zookeeper.ZooKeeperLockBackend;
import java.time.Duration;
import java.util.List;

/** The address is a connect string. */
public final class ZooKeeperApplication implements Application {
    public static final Duration SESSION_TIMEOUT = Duration.ofMinutes(10);

    private final LockBackend backend;

    public ZooKeeperApplication(List<String> address) {
        backend = ZooKeeperLockBackend.create(address.get(0)).sessionTimeout(SESSION_TIMEOUT);
    }

    @Override
    public LockBackend backend() {
        return backend;
    }
}
