package io.reactivelock.zookeeper;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.zookeeper.ZooKeeperFixture.CHECK;
import static io.reactivelock.zookeeper.ZooKeeperFixture.LEASE;
import static io.reactivelock.zookeeper.ZooKeeperFixture.call;
import static io.reactivelock.zookeeper.ZooKeeperFixture.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Grants;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.ZooKeeperExtension;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Tests leases and waiters when a session expires, closes, or outlives them. */
@Tag("nightly")
class ZooKeeperSessionTest {
    @RegisterExtension
    static final ZooKeeperExtension ZOOKEEPER = new ZooKeeperExtension();

    private final Queue<ZooKeeper> handles = new ConcurrentLinkedQueue<>();
    private final String name = "session:" + holder();
    private ZooKeeperFixture fixture;
    private ZooKeeperLockBackend backend;

    @BeforeEach
    void open() {
        fixture = new ZooKeeperFixture(ZOOKEEPER.ensemble());
        backend = ZooKeeperLockBackend.create((timeout, watcher) -> {
            ZooKeeper handle = new ZooKeeper(ZOOKEEPER.ensemble().connectString(), timeout, watcher);
            handles.add(handle);
            return handle;
        });
    }

    @AfterEach
    void close() {
        backend.close().block(PATIENCE);
        fixture.close();
        waitUntil(
                "all handles are closed",
                () -> handles.stream().noneMatch(handle -> handle.getState().isAlive()));
    }

    private void expire() {
        expire(handles.element());
    }

    /** Closes the session from a second handle, so that the first handle sees an expiry. */
    private static void expire(ZooKeeper handle) {
        call(() -> {
            ZooKeeper second = new ZooKeeper(
                    ZOOKEEPER.ensemble().connectString(),
                    30_000,
                    event -> {},
                    handle.getSessionId(),
                    handle.getSessionPasswd());
            waitUntil("the session moved", () -> second.getState().isConnected());
            second.close();
            return true;
        });
    }

    @Test
    @DisplayName("B7: an expired session loses all its leases at once, and the next call opens a new session")
    void losesAllLeasesWithTheSession() {
        List<Holder> holders = Stream.generate(Grants::holder).limit(20).toList();
        Queue<Holder> lost = new ConcurrentLinkedQueue<>();
        Disposable listening = backend.losses().subscribe(lost::add);
        List<Long> tokens = holders.stream()
                .map(holder -> token(get(backend.tryAcquire(command(name + holder, holder)))))
                .toList();

        expire();
        waitUntil("all losses are reported", () -> lost.size() == holders.size());
        listening.dispose();

        assertThat(lost).containsExactlyInAnyOrderElementsOf(holders);
        Holder first = holders.get(0);
        assertThat(get(backend.renew(List.of(new Renewal(name + first, first, LEASE)))
                        .single()))
                .isEqualTo(new RenewalResult.Lost(first));
        assertThat(get(backend.release(name + first, first))).isFalse();
        assertThat(token(get(backend.tryAcquire(command(name + first, holder())))))
                .isGreaterThan(tokens.get(0));
        assertThat(handles).hasSize(2);
    }

    @Test
    @DisplayName("A13: a try that meets an expired session continues in a new session")
    void repeatsATryInANewSession() {
        backend.ping().block(PATIENCE);

        expire();

        assertThat(token(get(backend.tryAcquire(command(name, holder()))))).isPositive();
    }

    @Test
    @DisplayName("F6: an expired session signals a recheck to its waiters")
    void signalsARecheckWhenTheSessionExpires() {
        Mono<Long> rechecks = backend.signals().take(2).count().cache();
        rechecks.subscribe();
        get(backend.enqueue(command(name, holder()), CHECK));

        expire();

        assertThat(get(rechecks)).isEqualTo(2);
    }

    @Test
    @DisplayName("F1, F6: waiters have a shorter session, and its expiry costs their places but no lease")
    void losesNoLeaseWhenTheSessionOfTheWaitersExpires() {
        Holder first = holder();
        Holder waiter = holder();
        Queue<Holder> lost = new ConcurrentLinkedQueue<>();
        Disposable listening = backend.losses().subscribe(lost::add);
        get(backend.enqueue(command(name, first), CHECK));
        get(backend.enqueue(command(name, waiter), CHECK));
        List<ZooKeeper> both = List.copyOf(handles);
        assertThat(both).extracting(ZooKeeper::getSessionTimeout).containsExactly(40_000, 5_000);
        Mono<WaitSignal> recheck = backend.signals().skip(1).next().cache();
        recheck.subscribe();

        expire(both.get(1));

        assertThat(get(recheck)).isEqualTo(new WaitSignal.Recheck());
        waitUntil("only the holder's node is left", () -> fixture.nodes(name).size() == 1);
        assertThat(get(backend.enqueue(command(name, waiter), CHECK))).isInstanceOf(Queued.class);
        assertThat(get(backend.release(name, first))).isTrue();
        assertThat(get(backend.enqueue(command(name, waiter), CHECK))).isInstanceOf(Granted.class);
        assertThat(lost).isEmpty();
        listening.dispose();

        // the grant has moved the node to the locks' session
        expire(List.copyOf(handles).get(2));
        assertThat(get(backend.renew(List.of(new Renewal(name, waiter, LEASE))).single()))
                .isInstanceOf(RenewalResult.Renewed.class);
    }

    @Test
    @DisplayName("F1: the expiry of the locks' session also removes the waiters' nodes, and a waiter can rejoin")
    void removesWaitersWhenTheSessionOfTheLocksExpires() {
        Holder waiter = holder();
        ZooKeeperLockBackend other =
                ZooKeeperLockBackend.create(ZOOKEEPER.ensemble().connectString());
        Holder first = holder();
        get(other.enqueue(command(name, first), CHECK));
        get(backend.enqueue(command(name, waiter), CHECK));
        assertThat(fixture.nodes(name)).hasSize(2);

        expire();

        waitUntil("only the holder's node is left", () -> fixture.nodes(name).size() == 1);
        assertThat(get(backend.enqueue(command(name, waiter), CHECK))).isInstanceOf(Queued.class);
        assertThat(get(other.release(name, first))).isTrue();
        assertThat(get(backend.enqueue(command(name, waiter), CHECK))).isInstanceOf(Granted.class);
        other.close().block(PATIENCE);
    }

    @Test
    @DisplayName("C10, D2: a closing client moves its lease to another session, and no waiter sees a free lock")
    void keepsTheNodeOfALeaseWhenItsClientCloses() {
        Holder held = holder();
        get(backend.tryAcquire(command(name, held)));
        List<String> nodes = fixture.nodes(name);
        String path = LockQueue.container(name) + "/" + nodes.get(0);
        Queue<EventType> seen = new ConcurrentLinkedQueue<>();
        call(() -> fixture.admin.getData(path, event -> seen.add(event.getType()), null));

        backend.close().block(PATIENCE);

        waitUntil("the node has changed", () -> !seen.isEmpty());
        assertThat(seen).containsExactly(EventType.NodeDataChanged);
        assertThat(fixture.nodes(name)).isEqualTo(nodes);
        Stat left = call(() -> fixture.admin.exists(path, false));
        assertThat(left.getEphemeralOwner())
                .isNotZero()
                .isNotEqualTo(handles.element().getSessionId());
        assertThat(List.copyOf(handles).get(1).getSessionTimeout()).isLessThanOrEqualTo((int) LEASE.toMillis());
    }

    @Test
    @DisplayName("A10: a lease time beyond the negotiated session's limit is rejected, and leaves no node")
    void rejectsALeaseTimeBeyondTheNegotiatedSession() {
        ZooKeeperLockBackend patient = backend.sessionTimeout(Duration.ofHours(1));
        AcquireCommand hour = new AcquireCommand(name, holder(), Duration.ofMinutes(40), 0, 1);
        assertThat(patient.leaseTimes().contain(hour.leaseTime())).isTrue();

        for (Mono<?> attempt : List.of(patient.tryAcquire(hour), patient.enqueue(hour, CHECK))) {
            assertThatThrownBy(() -> get(attempt))
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.kind()).isEqualTo(Kind.PERMANENT))
                    .hasMessageContaining("at most 450s"); // the servers allow ten minutes
        }

        assertThat(fixture.nodes(name)).isEmpty();
        patient.close().block(PATIENCE);
    }

    @Test
    @DisplayName("A2: a holder neither relies on its node of an earlier session nor waits for it")
    void replacesItsNodeOfAnEarlierSession() {
        Holder holder = holder();
        String container = LockQueue.container(name);
        fixture.create(container, "", CreateMode.CONTAINER);
        fixture.create(container + "/" + LockNode.prefix(holder), "", CreateMode.EPHEMERAL_SEQUENTIAL);
        String old = fixture.nodes(name).get(0);
        // with the default session, a slow reply shortens a lease of 30 s
        ZooKeeperLockBackend patient = backend.sessionTimeout(Duration.ofMinutes(4));

        Granted seen = (Granted) get(patient.tryAcquire(command(name, holder)));
        assertThat(seen.leaseTime()).isZero();
        Granted granted = (Granted) get(patient.enqueue(command(name, holder), CHECK));

        assertThat(granted.token()).isGreaterThan(seen.token());
        assertThat(granted.leaseTime()).isEqualTo(LEASE);
        assertThat(fixture.nodes(name)).hasSize(1).doesNotContain(old);
        assertThat(get(patient.release(name, holder))).isTrue();
        patient.close().block(PATIENCE);
    }

    @Test
    @DisplayName("A2: a holder deletes its earlier node, even if another waiter is between its two nodes")
    void deletesItsEarlierNodeAheadOfAnotherWaiter() {
        Holder holder = holder();
        String container = LockQueue.container(name);
        fixture.create(container, "", CreateMode.CONTAINER);
        fixture.create(container + "/" + LockNode.prefix(holder), "", CreateMode.EPHEMERAL_SEQUENTIAL);
        String unknown = fixture.nodes(name).get(0);
        fixture.create(container + "/" + LockNode.prefix(holder()), "", CreateMode.EPHEMERAL_SEQUENTIAL);

        assertThat(get(backend.enqueue(command(name, holder), CHECK))).isInstanceOf(Queued.class);

        assertThat(fixture.nodes(name)).hasSize(2).doesNotContain(unknown);
    }

    @Test
    @DisplayName("D2, F2: each waiter gets its turn, and a token above one that was raised while it waited")
    void keepsTokensRisingFromTurnToTurn() {
        Holder first = holder();
        Holder second = holder();
        Holder third = holder();
        Holder fourth = holder();
        AcquireCommand raising = new AcquireCommand(name, third, LEASE, 1L << 60, 1);
        get(backend.enqueue(command(name, first), CHECK));
        get(backend.enqueue(command(name, second), CHECK));
        get(backend.enqueue(raising, CHECK));
        Queue<WaitSignal> signals = new ConcurrentLinkedQueue<>();
        Disposable listening = backend.signals()
                .filter(signal -> !(signal instanceof WaitSignal.Recheck))
                .subscribe(signals::add);

        assertThat(get(backend.release(name, first))).isTrue();
        waitUntil("the second has a signal", () -> !signals.isEmpty());
        assertThat(signals.remove()).isEqualTo(new WaitSignal.Turn(second));
        assertThat(token(get(backend.enqueue(command(name, second), CHECK)))).isLessThan(1L << 60);

        assertThat(get(backend.release(name, second))).isTrue();
        waitUntil("the third has a signal", () -> !signals.isEmpty());
        assertThat(signals.remove()).isEqualTo(new WaitSignal.Turn(third));
        get(backend.enqueue(command(name, fourth), CHECK)); // sees a queue in which no token was raised
        assertThat(token(get(backend.enqueue(raising, CHECK)))).isGreaterThan(1L << 60);

        assertThat(get(backend.release(name, third))).isTrue();
        waitUntil("the fourth has a signal", () -> !signals.isEmpty());
        assertThat(signals).containsOnly(new WaitSignal.Turn(fourth));
        assertThat(token(get(backend.enqueue(command(name, fourth), CHECK)))).isGreaterThan((1L << 60) + 1);
        listening.dispose();
    }

    @Test
    @DisplayName("A3, G7: the node of a cancelled attempt is deleted in time, even without a release")
    void deletesTheNodesOfCancelledAttempts() {
        Flux.range(0, 300)
                .flatMap(
                        i -> backend.enqueue(
                                        new AcquireCommand(name + i % 20, holder(), Duration.ofMillis(50), 0, 1), CHECK)
                                .takeUntilOther(Mono.delay(Duration.ofNanos(i * 10_000L))),
                        32)
                .blockLast(PATIENCE);

        waitUntil(
                "all nodes are gone",
                () -> Stream.iterate(0, i -> i < 20, i -> i + 1)
                        .allMatch(i -> fixture.nodes(name + i).isEmpty()));
    }

    @Test
    @DisplayName("F3, F5: each waiter watches only its predecessor, and no watch outlasts the queue")
    void watchesOnlyPredecessorsAndLeavesNoWatch() {
        Holder first = holder();
        Holder second = holder();
        get(backend.tryAcquire(command(name, first)));
        assertThat(get(backend.enqueue(command(name, second), CHECK))).isInstanceOf(Queued.class);
        assertThat(get(backend.enqueue(command(name, holder()), CHECK))).isInstanceOf(Queued.class);
        assertThat(watchesOf(name)).isEqualTo(2);

        fixture.removeNodes(name);

        waitUntil("no watch is left", () -> watchesOf(name) == 0);
    }

    private long watchesOf(String lockName) {
        return ZOOKEEPER
                .ensemble()
                .ask(0, "wchp")
                .lines()
                .filter(line -> line.startsWith(LockQueue.container(lockName) + "/"))
                .count();
    }
}
