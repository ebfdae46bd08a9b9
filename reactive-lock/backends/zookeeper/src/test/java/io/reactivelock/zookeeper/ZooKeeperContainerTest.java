package io.reactivelock.zookeeper;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.LockDirectory;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.server.DataNode;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Tests containers after their last sequence number, and the deletion of unused containers. */
@Tag("full")
class ZooKeeperContainerTest {
    private static StandaloneServer standalone;

    private final String name = "container:" + holder();
    private final ZooKeeperLockBackend backend =
            ZooKeeperLockBackend.create(standalone.address()).sessionTimeout(Duration.ofMinutes(20));

    @BeforeAll
    static void start(@TempDir File directory) throws Exception {
        standalone = new StandaloneServer(directory);
    }

    @AfterEach
    void close() {
        backend.close().block(PATIENCE);
    }

    @AfterAll
    static void stop() throws IOException {
        standalone.stop();
    }

    @Test
    @DisplayName("A1, D1, F1: after the last sequence number a lock has one holder, and waiters keep their order")
    void keepsTheOrderAfterTheLastNumber() {
        setCounter(Integer.MAX_VALUE - 1);
        List<AcquireCommand> queue = new ArrayList<>(List.of(request(name)));
        get(backend.tryAcquire(queue.get(0)));
        for (int i = 0; i < 4; i++) {
            // The second waiter raises the token, which overwrites the czxid in its node.
            AcquireCommand waiter = new AcquireCommand(name, holder(), PATIENCE, i == 1 ? 1L << 60 : 1, 1);
            queue.add(waiter);
            assertThat(get(backend.enqueue(waiter, PATIENCE))).isInstanceOf(Queued.class);
        }

        long last = 0;
        while (!queue.isEmpty()) {
            AcquireCommand first = queue.remove(0);
            long granted = token(get(backend.enqueue(first, PATIENCE)));
            assertThat(granted).isGreaterThan(last);
            last = granted;
            for (AcquireCommand waiter : queue) {
                assertThat(get(backend.enqueue(waiter, PATIENCE))).isInstanceOf(Queued.class);
            }
            assertThat(get(backend.release(name, first.holder()))).isTrue();
        }
    }

    @Test
    @DisplayName("A1: concurrent requests after the last sequence number are not granted a held lock")
    void queuesConcurrentRequestsAfterTheLastNumber() {
        setCounter(Integer.MAX_VALUE);
        assertThat(get(backend.tryAcquire(request(name)))).isInstanceOf(Granted.class);

        assertThat(get(Flux.range(0, 10)
                        .flatMap(i -> backend.enqueue(request(name), PATIENCE))
                        .collectList()))
                .hasSize(10)
                .hasOnlyElementsOfType(Queued.class);
    }

    @Test
    @DisplayName(
            "A2: a holder's node names differ after the last number, and sort before the nodes of released clients")
    void repeatsNoNodeNameAfterTheLastNumber() throws Exception {
        setCounter(Integer.MAX_VALUE);
        AcquireCommand again = request(name);
        String lost = LockQueue.container(name) + "/" + LockNode.prefix(again.holder()) + Integer.MAX_VALUE;
        ZooKeeperServer server = standalone.server;
        server.getZKDatabase()
                .getDataTree()
                .createNode(lost, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, 0, Integer.MAX_VALUE, server.getZxid(), 0);
        List<String> names = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            assertThat(get(backend.enqueue(again, PATIENCE))).isInstanceOf(Granted.class);
            names.addAll(container(name).getChildren());
            get(backend.release(name, again.holder()));
        }

        assertThat(names)
                .hasSize(2)
                .doesNotHaveDuplicates()
                .allMatch(node -> LockNode.of(node).number() - Integer.MAX_VALUE < 0);
    }

    @Test
    @DisplayName("O3: after the last number, a node that is revoked during a read of the queue keeps the first place")
    void ranksAStandInFirstAfterTheLastNumber() throws Exception {
        setCounter(Integer.MAX_VALUE);
        get(backend.tryAcquire(request(name)));
        get(backend.enqueue(request(name), PATIENCE));
        LockDirectory directory = backend.directory().orElseThrow();
        ListedHold hold = get(directory.inspect(name)).holds().get(0);
        ZooKeeper handle = new ZooKeeper(standalone.address(), (int) PATIENCE.toMillis(), event -> {});
        try {
            Requests requests = new Requests(handle, ZooDefs.Ids.OPEN_ACL_UNSAFE);
            Requests.Children listed = get(requests.children(LockQueue.container(name)));

            assertThat(get(directory.revoke(name, hold))).isTrue();

            assertThat(get(new QueueOrder(requests).of(name, listed)).isHeldBy(hold.standIn()))
                    .isTrue();
        } finally {
            handle.close();
        }
    }

    @Test
    @DisplayName("G7: many new names leave a bounded number of containers, and a container in use stays")
    void deletesOlderContainersUnlessInUse() {
        get(useOnce(name));
        get(backend.tryAcquire(request(name)));
        int names = QueueRequests.KEPT_CONTAINERS + 20;

        Flux.range(0, names).flatMap(i -> useOnce(name + i)).blockLast(PATIENCE);
        backend.ping().block(PATIENCE);

        assertThat(get(Flux.range(0, names)
                        .filter(i -> container(name + i) != null)
                        .count()))
                .isEqualTo(QueueRequests.KEPT_CONTAINERS);
        assertThat(get(backend.tryAcquire(request(name)))).isInstanceOf(Busy.class);
    }

    private static AcquireCommand request(String lockName) {
        return new AcquireCommand(lockName, holder(), Duration.ofMinutes(10), 0, 1);
    }

    private Mono<Boolean> useOnce(String lockName) {
        AcquireCommand once = request(lockName);
        return backend.enqueue(once, PATIENCE).then(backend.release(lockName, once.holder()));
    }

    private void setCounter(int value) {
        get(useOnce(name));
        DataNode container = container(name);
        synchronized (container) {
            container.stat.setCversion(value);
        }
    }

    private static DataNode container(String lockName) {
        return standalone.node(LockQueue.container(lockName));
    }
}
