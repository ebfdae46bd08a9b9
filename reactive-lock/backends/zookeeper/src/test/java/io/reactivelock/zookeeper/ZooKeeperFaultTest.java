package io.reactivelock.zookeeper;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.zookeeper.ZooKeeperFixture.CHECK;
import static io.reactivelock.zookeeper.ZooKeeperFixture.LEASE;
import static io.reactivelock.zookeeper.ZooKeeperFixture.command;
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

/** Disturbs the connection of a backend behind a proxy. A second backend connects directly. */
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

    /** Cuts only once in each part of a message, because each reconnect takes up to a second. */
    @Override
    public int bytesBetweenCuts() {
        return 47;
    }

    /** Returns the longest lease that a default session allows. */
    @Override
    public Duration longLeaseTime() {
        return LEASE;
    }

    /** Uses a short session, because the servers free the lock only when the session expires. */
    @Override
    @Test
    @DisplayName("B6, H5: a disconnected client loses its lease before the servers grant the lock again")
    public void losesItsLeaseInTime() {
        ZooKeeperLockBackend brief =
                ZooKeeperLockBackend.create(proxy.host() + ":" + proxy.port()).sessionTimeout(Duration.ofSeconds(4));
        LockClient client = LockClient.create(brief);
        Lease lease = get(client.acquire(
                LockRequest.of(name).leaseTime(Duration.ofSeconds(3)).waitTime(PATIENCE)));
        get(direct.enqueue(command(name, holder()), PATIENCE));
        Mono<Boolean> validAtTheHandOff =
                direct.signals().skip(1).next().map(turn -> lease.isValid()).cache();
        validAtTheHandOff.subscribe();

        proxy.refuse();
        proxy.cut(Cut.RESET);

        assertThat(get(lease.lost()).reason()).isEqualTo(LeaseLoss.Reason.EXPIRED);
        assertThat(get(validAtTheHandOff)).isFalse();
        proxy.heal();
        client.close().block(PATIENCE);
    }

    /** Uses a session that outlasts the test, so only the shorter session of the waiters can free the lock. */
    @Override
    @Test
    @DisplayName("F1: a killed waiter delays the queue by less than the session timeout")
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
