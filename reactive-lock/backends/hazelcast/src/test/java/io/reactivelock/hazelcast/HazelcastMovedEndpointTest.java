package io.reactivelock.hazelcast;

import com.hazelcast.client.HazelcastClient;
import com.hazelcast.client.config.ClientConfig;
import com.hazelcast.core.HazelcastInstance;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.HazelcastCluster;
import io.reactivelock.testservers.MovedEndpointContract;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;

/** The address moves between two members. Every member forwards writes, so none rejects them. */
@Tag("nightly")
class HazelcastMovedEndpointTest implements MovedEndpointContract {
    private final HazelcastCluster cluster = HazelcastCluster.shared();

    @Override
    public Set<OldServer> oldServers() {
        return Set.of(OldServer.STAYS_UP, OldServer.STOPS_ANSWERING);
    }

    @Override
    public Deployment deploy(OldServer old) {
        List<HazelcastInstance> clients = new ArrayList<>();
        return new Deployment() {
            @Override
            public InetSocketAddress first() {
                return member(0);
            }

            @Override
            public LockBackend open(InetSocketAddress address) {
                HazelcastInstance client = connect(address);
                clients.add(client);
                return HazelcastLockBackend.create(client);
            }

            @Override
            public InetSocketAddress failOver() {
                return member(cluster.addresses().size() - 1);
            }

            @Override
            public void close() {
                clients.forEach(HazelcastInstance::shutdown);
            }
        };
    }

    private InetSocketAddress member(int number) {
        URI address = URI.create("tcp://" + cluster.addresses().get(number));
        return new InetSocketAddress(address.getHost(), address.getPort());
    }

    /** With the heartbeat that docs/stores/records.md recommends. */
    private HazelcastInstance connect(InetSocketAddress address) {
        ClientConfig config = new ClientConfig()
                .setClusterName(cluster.name())
                .setProperty("hazelcast.logging.type", "none")
                .setProperty("hazelcast.client.heartbeat.interval", "1000")
                .setProperty("hazelcast.client.heartbeat.timeout", "5000");
        config.getNetworkConfig().setSmartRouting(false).addAddress(address.getHostString() + ":" + address.getPort());
        return HazelcastClient.newHazelcastClient(config);
    }
}
