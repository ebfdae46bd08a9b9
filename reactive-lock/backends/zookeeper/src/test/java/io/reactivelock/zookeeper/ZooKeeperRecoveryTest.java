package io.reactivelock.zookeeper;

import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.zookeeper.ZooKeeperFixture.LEASE;
import static io.reactivelock.zookeeper.ZooKeeperFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.LostReplyContract;
import io.reactivelock.testservers.OverloadContract;
import io.reactivelock.testservers.Refusal;
import io.reactivelock.testservers.RestartContract;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.core.publisher.Mono;

/** Tests lost replies and restarts. Each test has its own server. */
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
class ZooKeeperRecoveryTest implements LostReplyContract, RestartContract, OverloadContract {
    private final ZooKeeperEnsemble server = ZooKeeperEnsemble.start(1);
    private final URI address = URI.create("tcp://" + server.connectString());
    private final TcpProxy proxy = TcpProxy.to(address.getHost(), address.getPort());
    private final LockBackend backend = ZooKeeperLockBackend.create(proxy.host() + ":" + proxy.port());
    private final LockBackend direct = ZooKeeperLockBackend.create(server.connectString());

    @AfterEach
    void close() {
        Mono.when(backend.close(), direct.close()).block(PATIENCE);
        proxy.close();
        server.close();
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

    /** The client repeats no request, so a server has none to refuse. */
    @Override
    public List<Refusal> refusals() {
        return List.of();
    }

    @Override
    public Duration lastingLeaseTime() {
        return LEASE;
    }

    @Override
    public LockBackend newBackend() {
        return ZooKeeperLockBackend.create(server.connectString());
    }

    @Override
    public void restartServer() {
        server.kill(0);
        server.restart(0);
    }

    @Test
    @DisplayName("A13: a try that meets a dead connection continues on a new one")
    void repeatsATryOnANewConnection() {
        untilAnswered(backend.ping()).block(PATIENCE);
        proxy.cutAfterRequestBytes(1, Cut.RESET);

        assertThat(get(backend.tryAcquire(command("job", holder())))).isInstanceOf(Granted.class);
    }
}
