package io.reactivelock.hazelcast;

import static io.reactivelock.Waiting.PATIENCE;

import com.hazelcast.core.HazelcastInstance;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.HazelcastCluster;
import io.reactivelock.testservers.LostReplyContract;
import io.reactivelock.testservers.OverloadContract;
import io.reactivelock.testservers.Refusal;
import io.reactivelock.testservers.RestartContract;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.core.publisher.Mono;

/** Lost replies and dead connections. */
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
class HazelcastRecoveryTest implements LostReplyContract, RestartContract, OverloadContract {
    private final HazelcastCluster cluster = HazelcastCluster.shared();
    private final URI member = URI.create("tcp://" + cluster.addresses().get(0));
    private final TcpProxy proxy = TcpProxy.to(member.getHost(), member.getPort());
    private final List<HazelcastInstance> clients = new CopyOnWriteArrayList<>();
    private final LockBackend backend = connect(proxy.host() + ":" + proxy.port());
    private final LockBackend direct = connect(cluster.addresses().get(0));

    private LockBackend connect(String address) {
        HazelcastInstance client = cluster.client(address);
        clients.add(client);
        return HazelcastFixture.backend(client);
    }

    @AfterEach
    void close() {
        Mono.when(backend.close(), direct.close()).block(PATIENCE);
        clients.forEach(HazelcastInstance::shutdown);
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

    /** A member refuses only without a majority, and the CP subsystem of a test cannot regain one. */
    @Override
    public List<Refusal> refusals() {
        return List.of();
    }

    @Override
    public LockBackend newBackend() {
        return connect(proxy.host() + ":" + proxy.port());
    }

    /** A restarted member loses its CP identity, so only its connections end. */
    @Override
    public void restartServer() {
        proxy.cut(Cut.RESET);
    }
}
