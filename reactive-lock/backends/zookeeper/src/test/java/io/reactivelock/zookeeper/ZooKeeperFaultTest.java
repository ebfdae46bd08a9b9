package io.reactivelock.zookeeper;

import static io.reactivelock.zookeeper.ZooKeeperFixture.CHECK;
import static io.reactivelock.zookeeper.ZooKeeperFixture.LEASE;
import static io.reactivelock.zookeeper.ZooKeeperFixture.PATIENCE;
import static io.reactivelock.zookeeper.ZooKeeperFixture.command;
import static io.reactivelock.zookeeper.ZooKeeperFixture.get;
import static io.reactivelock.zookeeper.ZooKeeperFixture.holder;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.NetworkFaultContract;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import io.reactivelock.testservers.ZooKeeperExtension;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import reactor.core.publisher.Mono;

/** What the network does to requests, seen by a backend behind a proxy; the fixture's own connection is direct. */
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
class ZooKeeperFaultTest implements NetworkFaultContract {
    @RegisterExtension
    static final ZooKeeperExtension ZOOKEEPER = new ZooKeeperExtension();

    private final String name = "fault:" + holder();
    private final ZooKeeperLockBackend direct =
            ZooKeeperLockBackend.create(ZOOKEEPER.ensemble().connectString());
    private TcpProxy proxy;
    private ZooKeeperLockBackend backend;

    @BeforeEach
    void open() {
        String[] server = ZOOKEEPER.ensemble().members().get(0).split(":", -1);
        proxy = TcpProxy.to(server[0], Integer.parseInt(server[1]));
        backend = ZooKeeperLockBackend.create(proxy.host() + ":" + proxy.port());
        get(backend.ping().thenReturn(true));
    }

    @AfterEach
    void close() {
        proxy.heal();
        backend.close().block(PATIENCE);
        proxy.close();
        direct.close().block(PATIENCE);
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

    /** In each part of a message: ZooKeeper's client waits for up to a second before it connects again. */
    @Override
    public int bytesBetweenCuts() {
        return 47;
    }

    /** The longest that a session of the default length keeps. */
    @Override
    public Duration longLeaseTime() {
        return LEASE;
    }

    /** The servers free the lock with the session, so it is a short one. */
    @Override
    @Test
    @DisplayName(
            "B6, H5: a client that is cut off loses its lease in time, before the servers give the lock to another")
    public void losesItsLeaseInTime() {
        ZooKeeperLockBackend brief =
                ZooKeeperLockBackend.create(proxy.host() + ":" + proxy.port()).sessionTimeout(Duration.ofSeconds(4));
        LockClient client = LockClient.create(brief);
        Lease lease = get(client.acquire(
                LockRequest.of(name).leaseTime(Duration.ofSeconds(3)).waitTime(PATIENCE)));
        get(direct.enqueue(command(name, holder()), PATIENCE));
        Mono<Boolean> heldAsTheOtherGotIt =
                direct.signals().skip(1).next().map(turn -> lease.isValid()).cache();
        heldAsTheOtherGotIt.subscribe();

        proxy.refuse();
        proxy.cut(Cut.RESET);

        assertThat(get(lease.lost()).reason()).isEqualTo(LeaseLoss.Reason.EXPIRED);
        assertThat(get(heldAsTheOtherGotIt)).isFalse();
        proxy.heal();
        client.close().block(PATIENCE);
    }

    /** Within an eighth of the session timeout, which is longer here than the test waits. */
    @Override
    @Test
    @DisplayName("F1: a waiter that is killed keeps others from a free lock for less than the session timeout")
    public void passesOverAWaiterThatWasKilled() {
        ZooKeeperLockBackend patient =
                ZooKeeperLockBackend.create(proxy.host() + ":" + proxy.port()).sessionTimeout(Duration.ofMinutes(4));
        Holder first = holder();
        get(direct.tryAcquire(command(name, first)));
        assertThat(get(patient.enqueue(command(name, holder()), CHECK))).isInstanceOf(Queued.class);

        proxy.refuse();
        proxy.cut(Cut.RESET);
        assertThat(get(direct.release(name, first))).isTrue();

        get(direct.tryAcquire(command(name, holder()))
                .filter(Granted.class::isInstance)
                .repeatWhenEmpty(busy -> busy.delayElements(Duration.ofMillis(100))));
        proxy.heal();
        patient.close().block(PATIENCE);
    }
}
