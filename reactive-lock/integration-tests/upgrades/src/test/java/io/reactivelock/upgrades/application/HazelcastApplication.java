package io.reactivelock.upgrades.application;

import com.hazelcast.client.HazelcastClient;
import com.hazelcast.client.config.ClientConfig;
import com.hazelcast.core.HazelcastInstance;
import io.reactivelock.hazelcast.HazelcastLockBackend;
import io.reactivelock.spi.LockBackend;
import java.util.List;

/** The address is the name of a cluster and the address of a member. */
public final class HazelcastApplication implements Application {
    private final HazelcastInstance client;
    private final LockBackend backend;

    public HazelcastApplication(List<String> address) {
        ClientConfig config =
                new ClientConfig().setClusterName(address.get(0)).setProperty("hazelcast.logging.type", "none");
        config.getNetworkConfig()
                .addAddress(address.get(1))
                .getAutoDetectionConfig()
                .setEnabled(false);
        client = HazelcastClient.newHazelcastClient(config);
        backend = HazelcastLockBackend.create(client);
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public void close() {
        Application.super.close();
        client.shutdown();
    }
}
