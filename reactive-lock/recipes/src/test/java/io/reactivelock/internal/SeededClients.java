package io.reactivelock.internal;

import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.spi.LockBackend;
import java.util.Random;

/** Creates clients whose jitter and holders follow a seed, so that a simulation is repeatable. */
public final class SeededClients {

    private SeededClients() {}

    public static LockClient create(LockBackend backend, LockClientOptions options, Random random) {
        return new DefaultLockClient(backend, options, new HolderSource(random::nextBytes), random::nextLong);
    }
}
