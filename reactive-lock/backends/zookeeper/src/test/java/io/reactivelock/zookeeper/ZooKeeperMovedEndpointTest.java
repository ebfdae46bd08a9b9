package io.reactivelock.zookeeper;

import static io.reactivelock.Waiting.waitUntil;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.MovedEndpointContract;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.zookeeper.Testable;
import org.junit.jupiter.api.Tag;

/** The address moves between the two members of an ensemble. */
@Tag("nightly")
class ZooKeeperMovedEndpointTest implements MovedEndpointContract {
    /** A member that loses its quorum closes its connections, instead of rejecting writes. */
    @Override
    public Set<OldServer> oldServers() {
        if (Stream.of(Testable.class.getMethods())
                .noneMatch(method -> method.getName().equals("closeSocket"))) {
            System.out.println("Not tested: this ZooKeeper client leaves a silent server only at its read timeout.");
            return Set.of(OldServer.STAYS_UP);
        }
        return Set.of(OldServer.STAYS_UP, OldServer.STOPS_ANSWERING);
    }

    @Override
    public Duration longLeaseTime() {
        return Duration.ofMinutes(3);
    }

    @Override
    public Deployment deploy(OldServer old) {
        ZooKeeperEnsemble servers = ZooKeeperEnsemble.start(2, Map.of("syncLimit", "240"));
        waitUntil("a leader", () -> servers.leader().isPresent());
        return new Deployment() {
            @Override
            public InetSocketAddress first() {
                return member(0);
            }

            @Override
            public LockBackend open(InetSocketAddress address) {
                return ZooKeeperLockBackend.create(address.getHostString() + ":" + address.getPort())
                        .sessionTimeout(Duration.ofMinutes(4));
            }

            @Override
            public InetSocketAddress failOver() {
                return member(1);
            }

            @Override
            public void close() {
                servers.close();
            }

            private InetSocketAddress member(int number) {
                String[] address = servers.members().get(number).split(":", -1);
                return new InetSocketAddress(address[0], Integer.parseInt(address[1]));
            }
        };
    }
}
