package io.reactivelock.etcd;

import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.etcd.EtcdFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.EtcdExtension;
import io.reactivelock.testservers.EtcdServer;
import io.reactivelock.testservers.MovedEndpointContract;
import io.reactivelock.testservers.TcpProxy;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The address moves between the two members of a cluster. */
@Tag("nightly")
class EtcdMovedEndpointTest implements MovedEndpointContract {
    @RegisterExtension
    static final EtcdExtension ETCD = EtcdExtension.ofOnesOwn();

    /** The test servers cannot cut a member off from its peers; {@link #leavesAMemberWithoutLeader} covers rejected writes. */
    @Override
    public Set<OldServer> oldServers() {
        return Set.of(OldServer.STAYS_UP, OldServer.STOPS_ANSWERING);
    }

    @Override
    public Deployment deploy(OldServer old) {
        List<EtcdServer> members = EtcdServer.start(2);
        return new Deployment() {
            @Override
            public InetSocketAddress first() {
                return new InetSocketAddress(
                        members.get(0).host(), members.get(0).port());
            }

            @Override
            public LockBackend open(InetSocketAddress address) {
                return EtcdLockBackend.create("http://" + address.getHostString() + ":" + address.getPort());
            }

            @Override
            public InetSocketAddress failOver() {
                return new InetSocketAddress(
                        members.get(1).host(), members.get(1).port());
            }

            @Override
            public void close() {
                members.forEach(EtcdServer::close);
            }
        };
    }

    @Test
    @DisplayName("G10: the backend leaves a member that keeps its connections, but has lost its leader")
    void leavesAMemberWithoutLeader() {
        List<EtcdServer> old = EtcdServer.start(2);
        try (EtcdServer next = EtcdServer.start();
                TcpProxy endpoint = TcpProxy.to(old.get(0).host(), old.get(0).port());
                EtcdFixture first = new EtcdFixture(old.get(0))) {
            EtcdLockBackend backend = EtcdLockBackend.create("http://" + endpoint.host() + ":" + endpoint.port());
            get(untilAnswered(backend.ping().thenReturn(true)));
            old.get(1).kill();
            waitUntil("no leader", () -> first.metric("etcd_server_has_leader") == 0);

            endpoint.moveTo(next.host(), next.port());

            assertThat(get(untilAnswered(backend.tryAcquire(command("a", holder())))))
                    .isInstanceOf(Granted.class);
            backend.close().block(PATIENCE);
        } finally {
            old.forEach(EtcdServer::close);
        }
    }
}
