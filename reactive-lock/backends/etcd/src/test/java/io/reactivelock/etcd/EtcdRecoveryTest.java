package io.reactivelock.etcd;

import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.etcd.EtcdFixture.command;
import static io.reactivelock.etcd.EtcdFixture.name;
import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.api.AlarmRequest;
import io.etcd.jetcd.api.AlarmRequest.AlarmAction;
import io.etcd.jetcd.api.AlarmType;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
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
import reactor.core.publisher.Mono;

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
        ManagedChannel channel = fixture.newChannel(proxy.host(), proxy.port());
        whenBackingOff(channel).block(PATIENCE);
        proxy.heal();

        EtcdLockBackend waiting = EtcdLockBackend.create(List.of(channel)).replyTimeout(PATIENCE);
        try {
            assertThat(get(waiting.tryAcquire(command(name(), holder())))).isInstanceOf(Granted.class);
        } finally {
            waiting.close().block(PATIENCE);
        }
    }

    /** Asks the channel itself, because a call can fail before its channel has begun to back off. */
    private static Mono<Void> whenBackingOff(ManagedChannel channel) {
        return Mono.defer(() -> {
            ConnectivityState state = channel.getState(true);
            return state == ConnectivityState.TRANSIENT_FAILURE
                    ? Mono.empty()
                    : Mono.create(sink -> channel.notifyWhenStateChanged(state, sink::success))
                            .then(whenBackingOff(channel));
        });
    }

    @Test
    @DisplayName("A13: a try that meets a dead connection continues on a new one")
    void triesOnANewConnection() {
        untilAnswered(backend.ping()).block(PATIENCE);
        proxy.cutAfterRequestBytes(1, Cut.RESET);

        assertThat(get(backend.tryAcquire(command(name(), holder())))).isInstanceOf(Granted.class);
    }
}
