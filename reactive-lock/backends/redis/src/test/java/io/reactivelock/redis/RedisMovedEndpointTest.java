package io.reactivelock.redis;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;

import io.lettuce.core.RedisClient;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.MovedEndpointContract;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpProxy;
import java.net.InetSocketAddress;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.test.StepVerifier;

/** A master and its replica behind one address. The tests mostly wait, so they run at the same time. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("nightly")
class RedisMovedEndpointTest implements MovedEndpointContract {
    @Override
    public Deployment deploy(OldServer old) {
        return new Pair(old);
    }

    /** Two Redis servers never accept writes to the same data. */
    @Override
    public Set<OldServer> oldServers() {
        return Set.of(OldServer.REJECTS_WRITES, OldServer.STOPS_ANSWERING);
    }

    @Test
    @DisplayName("G10: a silent subscription is replaced, also on the user's client")
    void replacesASilentSubscription() {
        try (RedisServer server = RedisServer.start();
                TcpProxy proxy = TcpProxy.to(server.host(), server.port())) {
            RedisClient client = RedisClient.create("redis://" + proxy.host() + ":" + proxy.port());
            RedisLockBackend backend = RedisLockBackend.create(client);
            try {
                StepVerifier.create(backend.signals())
                        .expectNext(new WaitSignal.Recheck())
                        .then(() -> {
                            proxy.connections().get(2).swallowReplies();
                            backend.heartbeat().orElseThrow().block(PATIENCE);
                        })
                        .expectNext(new WaitSignal.Recheck())
                        .thenCancel()
                        .verify(PATIENCE);
                backend.close().block(PATIENCE);
                waitUntil(
                        "old and new connections are closed",
                        () -> proxy.connections().isEmpty());
            } finally {
                RedisFixture.shutdownAfterCuts(client);
            }
        }
    }

    private static final class Pair implements Deployment {
        private final RedisServer master = RedisServer.start("repl-diskless-sync-delay 0");
        private final RedisServer replica = RedisServer.start("replicaof " + master.host() + " " + master.port());
        private final RedisFixture atMaster = new RedisFixture(master);
        private final RedisFixture atReplica = new RedisFixture(replica);
        private final OldServer old;

        Pair(OldServer old) {
            this.old = old;
        }

        @Override
        public InetSocketAddress first() {
            return new InetSocketAddress(master.host(), master.port());
        }

        @Override
        public LockBackend open(InetSocketAddress address) {
            return RedisLockBackend.create("redis://" + address.getHostString() + ":" + address.getPort());
        }

        @Override
        public InetSocketAddress failOver() {
            atMaster.redis().set("replicated", "yes");
            waitUntil(
                    "the replica is in sync",
                    () -> atReplica.redis().info("replication").contains("master_link_status:up")
                            && atReplica.redis().exists("replicated") == 1);
            atReplica.redis().replicaofNoOne();
            if (old == OldServer.REJECTS_WRITES) {
                atMaster.redis().replicaof(replica.host(), replica.port());
            }
            return new InetSocketAddress(replica.host(), replica.port());
        }

        @Override
        public void close() {
            try (master;
                    replica;
                    atMaster) {
                atReplica.close();
            }
        }
    }
}
