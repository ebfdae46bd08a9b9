package io.reactivelock.zookeeper;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.zookeeper.ZooKeeperFixture.call;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.testservers.TcpProxy;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.publisher.Mono;

/** Counts the requests that the backend sends. Each test has a chroot, which shows in a multi's reply. */
@Tag("nightly")
class ZooKeeperRequestsTest {
    private static final String NAME = "lock";
    private static final Duration SESSION = Duration.ofMinutes(20);

    private static StandaloneServer server;

    private final List<String> sent = new CopyOnWriteArrayList<>();
    private final String chroot = "/" + holder();
    private final TcpProxy proxy = TcpProxy.to(StandaloneServer.HOST, server.port());
    private final ZooKeeperLockBackend backend = ZooKeeperLockBackend.create((timeout, watcher) ->
                    new RecordingHandle(proxy.host() + ":" + proxy.port() + chroot, timeout, watcher, sent::add))
            .sessionTimeout(SESSION);
    private final ZooKeeperLockBackend other =
            ZooKeeperLockBackend.create(server.address() + chroot).sessionTimeout(SESSION);
    private ZooKeeper admin;

    @BeforeAll
    static void start(@TempDir File directory) throws Exception {
        server = new StandaloneServer(directory);
    }

    @BeforeEach
    void open() throws Exception {
        admin = new ZooKeeper(server.address(), (int) SESSION.toMillis(), event -> {});
        for (String path : List.of(chroot, chroot + LockQueue.ROOT)) {
            admin.create(path, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
        backend.ping().block(PATIENCE);
    }

    @AfterEach
    void close() throws InterruptedException {
        proxy.heal();
        Mono.when(backend.close(), other.close()).block(PATIENCE);
        proxy.close();
        admin.close();
    }

    @AfterAll
    static void stop() throws IOException {
        server.stop();
    }

    @Test
    @DisplayName("A free lock needs a create with its read and a delete, and a new name one more write")
    void sendsTheReadWithTheCreate() {
        assertThat(requestsOfCycle()).containsExactly("create", "children", "multi", "delete");
        assertThat(requestsOfCycle()).containsExactly("create", "children", "delete");
        cycle(other, request(NAME));
        assertThat(requestsOfCycle()).containsExactly("create", "children", "delete");
    }

    @Test
    @DisplayName("D1: each later holder notices a token that its client has raised itself")
    void noticesARaisedToken() {
        cycle(backend, request(NAME));
        long raised = cycle(backend, new AcquireCommand(NAME, holder(), PATIENCE, 1L << 60, 1));

        for (int i = 1; i <= 4; i++) {
            assertThat(cycle(backend, request(NAME))).isEqualTo(raised + i);
        }
    }

    @Test
    @DisplayName("A9: a client notices foreign data in a container that it has used before")
    void noticesForeignData() throws Exception {
        cycle(backend, request(NAME));
        admin.setData(container(NAME), new byte[1], -1);

        assertThatThrownBy(() -> get(enqueue(backend, request(NAME)))).hasMessageContaining("foreign");
    }

    @Test
    @DisplayName("B7: the loss of a container's first lease is reported under a chroot")
    void reportsALossInAChroot() {
        AcquireCommand first = request(NAME);
        Mono<Holder> lost = started(backend.losses().next());
        get(enqueue(backend, first));
        waitUntil(
                "the lease is watched",
                () -> server.server
                        .getZKDatabase()
                        .getDataTree()
                        .getWatchesByPath()
                        .toMap()
                        .containsKey(container(NAME) + "/" + nodes(NAME).get(0)));

        deleteNode(NAME);

        assertThat(get(lost)).isEqualTo(first.holder());
    }

    @Test
    @DisplayName("H5: the token of a new name is its node's transaction")
    void grantsTheTransactionOfTheFirstNode() {
        assertThat(token(get(enqueue(backend, request(NAME))))).isEqualTo(creation(NAME));
    }

    @Test
    @DisplayName("D1: of two concurrent attempts for a new name, one waits and gets a higher token")
    void ordersAttemptsForANewName() {
        AcquireCommand first = request(NAME);
        AcquireCommand second = request(NAME);
        proxy.holdReplies();
        Mono<AttemptResult> granted = started(enqueue(backend, first));
        Mono<AttemptResult> queued = started(enqueue(backend, second));
        proxy.releaseReplies();

        assertThat(get(queued)).isInstanceOf(Queued.class);
        get(release(first));
        assertThat(token(get(enqueue(backend, second)))).isGreaterThan(token(get(granted)));
    }

    @Test
    @DisplayName("An attempt does not overtake an unanswered release")
    void sendsAReleaseBeforeTheNextAttempt() {
        AcquireCommand first = request(NAME);
        get(enqueue(backend, first));
        proxy.holdReplies();
        Mono<Boolean> released = started(release(first));

        Mono<AttemptResult> attempt = started(backend.tryAcquire(request(NAME)));
        proxy.releaseReplies();

        assertThat(get(attempt)).isInstanceOf(Granted.class);
        assertThat(get(released)).isTrue();
    }

    private static <T> Mono<T> started(Mono<T> call) {
        return Mono.fromFuture(call.toFuture());
    }

    private List<String> requestsOfCycle() {
        sent.clear();
        cycle(backend, request(NAME));
        backend.ping().block(PATIENCE);
        return List.copyOf(sent);
    }

    private static long cycle(ZooKeeperLockBackend client, AcquireCommand command) {
        long token = token(get(enqueue(client, command)));
        assertThat(get(client.release(command.name(), command.holder()))).isTrue();
        return token;
    }

    private static Mono<AttemptResult> enqueue(ZooKeeperLockBackend client, AcquireCommand command) {
        return client.enqueue(command, PATIENCE);
    }

    private Mono<Boolean> release(AcquireCommand command) {
        return backend.release(command.name(), command.holder());
    }

    private static AcquireCommand request(String name) {
        return new AcquireCommand(name, holder(), Duration.ofMinutes(10), 0, 1);
    }

    private String container(String name) {
        return chroot + LockQueue.container(name);
    }

    private List<String> nodes(String name) {
        return call(() -> admin.getChildren(container(name), false));
    }

    private long creation(String name) {
        return server.node(container(name) + "/" + nodes(name).get(0)).stat.getCzxid();
    }

    private void deleteNode(String name) {
        delete(container(name) + "/" + nodes(name).get(0));
    }

    private void delete(String path) {
        call(() -> {
            admin.delete(path, -1);
            return true;
        });
    }
}
