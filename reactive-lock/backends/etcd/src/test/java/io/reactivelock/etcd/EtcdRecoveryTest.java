package io.reactivelock.etcd;

import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.etcd.EtcdFixture.PATIENCE;
import static io.reactivelock.etcd.EtcdFixture.command;
import static io.reactivelock.etcd.EtcdFixture.get;
import static io.reactivelock.etcd.EtcdFixture.holder;
import static io.reactivelock.etcd.EtcdFixture.name;
import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.api.AlarmRequest;
import io.etcd.jetcd.api.AlarmRequest.AlarmAction;
import io.etcd.jetcd.api.AlarmType;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.EtcdExtension;
import io.reactivelock.testservers.EtcdServer;
import io.reactivelock.testservers.LostReplyContract;
import io.reactivelock.testservers.OverloadContract;
import io.reactivelock.testservers.Refusal;
import io.reactivelock.testservers.RestartContract;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.test.StepVerifier;

/** Lost replies and restarts, on a server for each test. */
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
class EtcdRecoveryTest implements LostReplyContract, RestartContract, OverloadContract {
    @RegisterExtension
    static final EtcdExtension ETCD = EtcdExtension.ofOnesOwn();

    private EtcdServer server;
    private EtcdFixture fixture;
    private TcpProxy proxy;
    private EtcdLockBackend backend;

    @BeforeEach
    void open() {
        server = EtcdServer.start("--heartbeat-interval=20", "--election-timeout=100");
        fixture = new EtcdFixture(server);
        proxy = TcpProxy.to(server.host(), server.port());
        backend = EtcdLockBackend.create("http://" + proxy.host() + ":" + proxy.port());
    }

    @AfterEach
    void close() {
        backend.close().block(PATIENCE);
        proxy.close();
        fixture.close();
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
        return fixture.backend;
    }

    @Override
    public List<Refusal> refusals() {
        return List.of(new Refusal("no space", () -> alarm(AlarmAction.ACTIVATE), () -> alarm(AlarmAction.DEACTIVATE)));
    }

    private void alarm(AlarmAction action) {
        MaintenanceGrpc.newBlockingStub(fixture.newChannel())
                .alarm(AlarmRequest.newBuilder()
                        .setAction(action)
                        .setAlarm(AlarmType.NOSPACE)
                        .setMemberID(1)
                        .build());
    }

    @Override
    public LockBackend newBackend() {
        return fixture.otherBackend();
    }

    @Override
    public void restartServer() {
        server.restart();
    }

    @Test
    @DisplayName("A13: a try connects although gRPC still backs off")
    void triesDuringTheBackOff() {
        untilAnswered(direct().ping()).block(PATIENCE);
        proxy.refuse();
        StepVerifier.create(backend.ping()).expectError().verify(PATIENCE);
        proxy.heal();

        assertThat(get(backend.tryAcquire(command(name(), holder())))).isInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("A13: a try that meets a dead connection continues on a new one")
    void triesOnANewConnection() {
        untilAnswered(backend.ping()).block(PATIENCE);
        proxy.cutAfterRequestBytes(1, Cut.RESET);

        assertThat(get(backend.tryAcquire(command(name(), holder())))).isInstanceOf(Granted.class);
    }
}
