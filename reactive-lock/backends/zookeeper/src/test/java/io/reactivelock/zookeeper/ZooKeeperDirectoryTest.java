package io.reactivelock.zookeeper;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.zookeeper.ZooKeeperLockBackend.Connector;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.AsyncCallback.DataCallback;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.common.ZKConfig;
import org.apache.zookeeper.server.DataTree;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Tests stand-ins, the tokens of moved nodes, and the limits of a listing. */
@Tag("nightly")
class ZooKeeperDirectoryTest {
    /** The longest session of the server. */
    private static final Duration SESSION = Duration.ofMinutes(20);

    private static final Duration LEASE = Duration.ofMinutes(10);

    private static StandaloneServer standalone;

    private final String name = "directory:" + holder();
    private final Holder holder = holder();
    private final List<ZooKeeperLockBackend> opened = new ArrayList<>();
    private final ZooKeeperLockBackend client = open(ZooKeeperDirectoryTest::connect);
    private final LockDirectory directory = client.directory().orElseThrow();

    @BeforeAll
    static void start(@TempDir File data) throws Exception {
        standalone = new StandaloneServer(data);
    }

    @AfterEach
    void close() {
        opened.forEach(backend -> backend.close().block(PATIENCE));
    }

    @AfterAll
    static void stop() throws IOException {
        standalone.stop();
    }

    @Test
    @DisplayName("O3: a revoked holder hears of its loss, and the next waiter gets no hand-off")
    void revocationSignalsALossButNoHandOff() {
        Holder waiter = holder();
        List<WaitSignal> signals = new CopyOnWriteArrayList<>();
        Disposable listening = client.signals().subscribe(signals::add);
        CompletableFuture<Holder> lost = client.losses().next().toFuture();
        get(client.tryAcquire(command(holder, 0)));
        get(client.enqueue(command(waiter, 0), LEASE));

        ListedHold hold = revoke();

        assertThat(get(Mono.fromFuture(lost))).isEqualTo(holder);
        String standIn = firstPath(hold.standIn());
        DataTree tree = standalone.server.getZKDatabase().getDataTree();
        waitUntil("the waiter's reaction", () -> tree.getWatchesByPath().hasSessions(standIn) || signals.size() > 1);
        assertThat(signals).hasOnlyElementsOfType(WaitSignal.Recheck.class);
        listening.dispose();
    }

    @Test
    @DisplayName("O3: a stand-in and the remaining time cover a lease that is longer than the operator's own session")
    void standInOutlastsTheLongestLease() {
        get(client.tryAcquire(command(holder, 0)));
        ZooKeeperLockBackend operator = open(ZooKeeperDirectoryTest::connect).sessionTimeout(PATIENCE);
        opened.add(operator);
        LockDirectory operators = operator.directory().orElseThrow();
        ListedHold hold = get(operators.inspect(name)).holds().get(0);

        assertThat(get(operators.revoke(name, hold))).isTrue();
        operator.close().block(PATIENCE);

        assertThat(hold.remaining()).isEqualTo(client.leaseTimes().longest());
        long keeper = standalone.node(firstPath(hold.standIn())).stat.getEphemeralOwner();
        assertThat(standalone.server.getZKDatabase().getSessionWithTimeOuts())
                .containsEntry(keeper, (int) SESSION.toMillis());
    }

    @Test
    @DisplayName("O1, O3: a moved node and its stand-in show the token of the grant, which is below the next waiter's")
    void showsTheTokenOfAMovedNode() {
        Holder first = holder();
        Holder last = holder();
        get(client.tryAcquire(command(first, 0)));
        get(client.enqueue(command(holder, 1), LEASE));
        get(client.enqueue(command(last, 1), LEASE));
        get(client.release(name, first));
        long duringHandOff = hold().token();
        long granted = token(get(client.enqueue(command(holder, 1), LEASE)));

        ListedHold hold = revoke();

        assertThat(List.of(duringHandOff, hold.token(), hold().token())).containsOnly(granted);
        assertThat(get(client.enqueue(command(last, 1), LEASE))).isInstanceOf(Queued.class);
        directory.release(name, hold).block(PATIENCE);
        assertThat(token(get(client.enqueue(command(last, 1), LEASE)))).isGreaterThan(granted);
    }

    @Test
    @DisplayName("O1, O3: a raised token is shown, also after a closing client has moved its node")
    void showsARaisedTokenAfterItsClientHasClosed() {
        ZooKeeperLockBackend closing = open(ZooKeeperDirectoryTest::connect);
        long raised = token(get(closing.tryAcquire(command(holder, 1L << 60))));
        assertThat(hold().token()).isEqualTo(raised);

        closing.close().block(PATIENCE);

        assertThat(revoke().token()).isEqualTo(raised);
        assertThat(hold().token()).isEqualTo(raised);
    }

    @Test
    @DisplayName("O3: a token that is raised between the operator's read and its write ends the revocation")
    void refusesARevocationIfTheTokenWasRaisedMeanwhile() {
        Holder first = holder();
        get(client.tryAcquire(command(first, 0)));
        get(client.enqueue(command(holder, 1L << 60), LEASE));
        get(client.release(name, first));
        ListedHold beforeTheGrant = hold();
        AtomicInteger sessions = new AtomicInteger();
        ZooKeeperLockBackend operator = open((timeout, watcher) -> {
            if (sessions.incrementAndGet() == 2) { // the session of the stand-in
                get(client.enqueue(command(holder, 1L << 60), LEASE));
            }
            return connect(timeout, watcher);
        });

        assertThat(get(operator.directory().orElseThrow().revoke(name, beforeTheGrant)))
                .isFalse();

        assertThat(hold().holder()).isEqualTo(holder);
        assertThat(hold().token()).isGreaterThan(1L << 60);
    }

    @Test
    @DisplayName("O1: a holder that leaves during the read is not shown with its successor's raised token")
    void doesNotPairALeavingHolderWithItsSuccessorsToken() {
        Holder successor = holder();
        long first = token(get(client.tryAcquire(command(holder, 1L << 60))));
        Mono<?> takeOver = client.release(name, holder)
                .then(client.enqueue(command(successor, 0), LEASE))
                .cache();
        ZooKeeperLockBackend operator =
                open((timeout, watcher) -> new DelayingHandle(timeout, watcher, LockQueue.token(name), takeOver));

        ListedLock shown = get(operator.directory().orElseThrow().inspect(name));

        assertThat(shown.holds())
                .extracting(ListedHold::holder, ListedHold::token)
                .containsExactly(tuple(successor, first + 1));
    }

    /** A handle that reads one node only after a step has completed. */
    @SuppressWarnings("try") // inherits a close() that can be interrupted
    private static final class DelayingHandle extends ZooKeeper {
        private final String delayed;
        private final Mono<?> step;

        DelayingHandle(int timeout, Watcher watcher, String delayed, Mono<?> step) throws IOException {
            super(standalone.address(), timeout, watcher);
            this.delayed = delayed;
            this.step = step;
        }

        @Override
        public void getData(String path, boolean watch, DataCallback reply, Object context) {
            Mono<?> before = path.equals(delayed) ? step : Mono.just(true);
            before.subscribe(done -> super.getData(path, watch, reply, context));
        }
    }

    @Test
    @DisplayName("O2: a pass continues on a client with an older list of names, and rejects a foreign cursor")
    void continuesAListingOnAnotherClient() {
        takeAll(name + "a", 101);
        LockListing older = directory.listing().orElseThrow();
        get(older.list(name, null));
        takeAll(name + "b", 1);

        String cursor = get(listing(open(ZooKeeperDirectoryTest::connect)).list(name, null))
                .next();
        ListedPage last = get(older.list(name, cursor));

        assertThat(last.locks()).extracting(ListedLock::name).containsExactly(name + "a99", name + "b0");
        assertThat(last.next()).isNull();
        assertThatThrownBy(() -> older.list(name, "mine")).hasMessageContaining("cursor must");
    }

    @Test
    @DisplayName("O2: too many or too long names fail a pass with the remedy, and on a session without leases")
    void failsAListingThatExceedsOneReply() {
        takeAll(name + "\u00e4".repeat(100), 40);
        List<ZooKeeper> handles = new CopyOnWriteArrayList<>();
        ZooKeeperLockBackend tooLong = withLargestReply(20_000, handles);
        get(tooLong.tryAcquire(command(holder, 0)));

        assertThatThrownBy(() -> get(listing(tooLong).list("", null)))
                .hasMessageContainingAll("may not fit into one reply", "jute.maxbuffer");
        assertThat(handles).hasSize(2);
        assertThatThrownBy(() -> get(listing(withLargestReply(1_000, handles)).list("", null)))
                .hasMessageContainingAll("at most 31 lock names", "jute.maxbuffer");
    }

    @Test
    @DisplayName("O1: a silent server fails a call after the backend's session timeout, not after the longest one")
    void failsOnASilentServerAfterTheSessionTimeout() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            ZooKeeperLockBackend operator = ZooKeeperLockBackend.create(
                            StandaloneServer.HOST + ":" + silent.getLocalPort())
                    .sessionTimeout(Duration.ofSeconds(1));
            opened.add(operator);

            assertThatThrownBy(() -> get(operator.directory().orElseThrow().inspect(name)))
                    .isInstanceOf(LockBackendException.class)
                    .hasMessageContaining("no reply");
        }
    }

    private static ZooKeeper connect(int timeout, Watcher watcher) throws IOException {
        return new ZooKeeper(standalone.address(), timeout, watcher);
    }

    private ZooKeeperLockBackend open(Connector connector) {
        ZooKeeperLockBackend backend = ZooKeeperLockBackend.create(connector).sessionTimeout(SESSION);
        opened.add(backend);
        return backend;
    }

    private ZooKeeperLockBackend withLargestReply(int bytes, List<ZooKeeper> handles) {
        ZKClientConfig config = new ZKClientConfig();
        config.setProperty(ZKConfig.JUTE_MAXBUFFER, Integer.toString(bytes));
        return open((timeout, watcher) -> {
            ZooKeeper handle = new ZooKeeper(standalone.address(), timeout, watcher, config);
            handles.add(handle);
            return handle;
        });
    }

    private static LockListing listing(ZooKeeperLockBackend backend) {
        return backend.directory().orElseThrow().listing().orElseThrow();
    }

    private void takeAll(String prefix, int count) {
        get(Flux.range(0, count)
                .flatMap(i -> client.enqueue(new AcquireCommand(prefix + i, holder(), LEASE, 0, 1), LEASE))
                .count());
    }

    private AcquireCommand command(Holder of, long tokenAbove) {
        return new AcquireCommand(name, of, LEASE, tokenAbove, 1);
    }

    private String firstPath(Holder of) {
        return LockQueue.container(name) + "/" + LockNode.prefix(of) + "0000000000";
    }

    private ListedHold hold() {
        return get(directory.inspect(name)).holds().get(0);
    }

    private ListedHold revoke() {
        ListedHold hold = hold();
        assertThat(get(directory.revoke(name, hold))).isTrue();
        return hold;
    }
}
