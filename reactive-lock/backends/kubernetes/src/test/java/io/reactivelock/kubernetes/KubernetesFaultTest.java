package io.reactivelock.kubernetes;

import static io.reactivelock.kubernetes.TestNamespace.LEASE;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.KubernetesExtension;
import io.reactivelock.testservers.KubernetesServer;
import io.reactivelock.testservers.LostReplyContract;
import io.reactivelock.testservers.MovedEndpointContract;
import io.reactivelock.testservers.NetworkFaultContract;
import io.reactivelock.testservers.OverloadContract;
import io.reactivelock.testservers.Refusal;
import io.reactivelock.testservers.RestartContract;
import io.reactivelock.testservers.TcpProxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

/** Cut connections, lost replies, restarts and silent connections, on a server of this class's own. */
@ExtendWith(KubernetesExtension.class)
@Tag("nightly")
class KubernetesFaultTest
        implements NetworkFaultContract, LostReplyContract, RestartContract, OverloadContract, MovedEndpointContract {
    @AutoClose
    private static KubernetesServer server;

    private final TestNamespace namespace = new TestNamespace(server);
    private final TcpProxy proxy = TcpProxy.to("127.0.0.1", server.port());
    private final LockBackend backend = impatient(proxy.port());
    private final LockBackend direct = namespace.backend();

    @BeforeAll
    static void start() {
        server = KubernetesServer.start();
    }

    @AfterEach
    void close() {
        namespace.close();
        proxy.close();
    }

    private LockBackend impatient(int port) {
        return namespace.open(namespace.builder(port).replyTimeout(Duration.ofSeconds(15)));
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

    /** Each cut costs a handshake of TLS. */
    @Override
    public int bytesBetweenCuts() {
        return 251;
    }

    /** A new connection must fit into the lease. */
    @Override
    public Duration leaseTime() {
        return Duration.ofSeconds(4);
    }

    /** The JDK's client repeats no write, so no refusal of the server can follow a lost reply. */
    @Override
    public List<Refusal> refusals() {
        return List.of();
    }

    @Override
    public Duration longLeaseTime() {
        return LEASE;
    }

    @Override
    public LockBackend newBackend() {
        return namespace.backend();
    }

    @Override
    public void restartServer() {
        server.restart();
    }

    /** Every API server of a cluster accepts writes. */
    @Override
    public Set<OldServer> oldServers() {
        return Set.of(OldServer.STAYS_UP, OldServer.STOPS_ANSWERING);
    }

    @Override
    public Deployment deploy(OldServer old) {
        return new Deployment() {
            @Override
            public InetSocketAddress first() {
                return new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port());
            }

            @Override
            public LockBackend open(InetSocketAddress address) {
                return impatient(address.getPort());
            }

            @Override
            public InetSocketAddress failOver() {
                return first();
            }

            @Override
            public void close() {}
        };
    }
}
