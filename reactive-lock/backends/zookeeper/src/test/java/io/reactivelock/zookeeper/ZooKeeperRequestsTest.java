package io.reactivelock.zookeeper;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.zookeeper.WriteBatcher.MAX_IN_FLIGHT;
import static io.reactivelock.zookeeper.WriteBatcher.MAX_WRITES;
import static io.reactivelock.zookeeper.ZooKeeperFixture.call;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Grants;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.testservers.TcpFaults;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.IntStream;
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
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Counts the requests that the backend sends or combines. Each test has a chroot, which shows in a multi's reply. */
@Tag("nightly")
class ZooKeeperRequestsTest {
    private static final String NAME = "lock";
    private static final Duration SESSION = Duration.ofMinutes(20);

    private static StandaloneServer server;

    private final List<String> sent = new CopyOnWriteArrayList<>();
    private volatile Runnable beforeRequest = () -> {};
    private final String chroot = "/" + holder();
    private final TcpProxy proxy = TcpProxy.to(StandaloneServer.HOST, server.port());
    private final ZooKeeperLockBackend backend = ZooKeeperLockBackend.create((timeout, watcher) ->
                    new RecordingHandle(proxy.host() + ":" + proxy.port() + chroot, timeout, watcher, request -> {
                        sent.add(request);
                        beforeRequest.run();
                    }))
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
    @DisplayName("H5: concurrent writes share transactions of bounded size, and each token is its node's transaction")
    void combinesConcurrentWrites() {
        List<String> names = newNames(MAX_IN_FLIGHT + MAX_WRITES + 2);
        List<AcquireCommand> commands = requests(names);

        List<AttemptResult> grants = together(commands, command -> enqueue(backend, command));

        assertThat(grants.stream().map(Grants::token))
                .containsExactlyElementsOf(names.stream().map(this::creation).toList());
        assertThat(transactionsSent()).isEqualTo(MAX_IN_FLIGHT + 2);
        sent.clear();
        assertThat(together(commands, this::release)).containsOnly(true);
        assertThat(sent).containsExactly("delete", "delete", "delete", "delete", "multi", "multi");
        assertThat(names).allMatch(name -> nodes(name).isEmpty());
    }

    @Test
    @DisplayName("D1: two attempts for one lock never share a transaction")
    void separatesAttemptsForOneLock() {
        List<AcquireCommand> commands = requests(newNames(MAX_IN_FLIGHT + 1));
        AcquireCommand first = commands.get(MAX_IN_FLIGHT);
        AcquireCommand second = request(first.name());
        List<AcquireCommand> all =
                get(Flux.fromIterable(commands).concatWithValues(second).collectList());

        List<AttemptResult> results = together(all, command -> enqueue(backend, command));

        assertThat(results.get(MAX_IN_FLIGHT + 1)).isInstanceOf(Queued.class);
        get(release(first));
        assertThat(token(get(enqueue(backend, second)))).isGreaterThan(token(results.get(MAX_IN_FLIGHT)));
    }

    @Test
    @DisplayName("C2: a release that fails in a batch changes no other result")
    void repeatsTheWritesOfARejectedBatchAlone() {
        List<String> names = newNames(MAX_IN_FLIGHT + 3);
        List<AcquireCommand> commands = requests(names);
        together(commands, command -> enqueue(backend, command));
        proxy.holdReplies(); // also holds the report of the loss
        deleteNode(names.get(MAX_IN_FLIGHT + 1));

        assertThat(together(commands, this::release)).containsExactly(true, true, true, true, true, false, true);
        assertThat(names).allMatch(name -> nodes(name).isEmpty());
    }

    @Test
    @DisplayName("A2, A4: a batch without a reply is an unknown outcome for each attempt, and a retry leaves one node")
    void reportsALostBatchAsUnknownOutcomes() {
        List<String> names = newNames(MAX_IN_FLIGHT + MAX_WRITES);
        List<AcquireCommand> commands = requests(names);
        beforeRequest = () -> {
            if (transactionsSent() > MAX_IN_FLIGHT) {
                beforeRequest = () -> {};
                proxy.connections().forEach(TcpFaults::swallowReplies);
            }
        };
        proxy.holdReplies();
        Mono<List<Object>> results = started(Flux.fromIterable(commands)
                .flatMapSequential(command -> enqueue(backend, command)
                        .cast(Object.class)
                        .onErrorResume(LockBackendException.class, e -> Mono.just(e.kind())))
                .skip(MAX_IN_FLIGHT)
                .collectList());
        proxy.releaseReplies();
        waitUntil(
                "the batch is committed",
                () -> call(() -> admin.exists(container(names.get(MAX_IN_FLIGHT)), false) != null));

        proxy.cut(Cut.RESET);

        assertThat(get(results)).hasSize(MAX_WRITES).containsOnly(Kind.UNKNOWN);
        assertThat(together(commands, command -> enqueue(backend, command))).hasOnlyElementsOfType(Granted.class);
        assertThat(names).allMatch(name -> nodes(name).size() == 1);
    }

    @Test
    @DisplayName("An attempt does not overtake a release that waits for its batch")
    void sendsABatchedReleaseBeforeTheNextAttempt() {
        List<AcquireCommand> commands = requests(newNames(MAX_IN_FLIGHT + 1));
        together(commands, command -> enqueue(backend, command));
        proxy.holdReplies();
        Mono<?> released =
                started(Flux.fromIterable(commands).flatMap(this::release).collectList());

        Mono<AttemptResult> attempt =
                started(backend.tryAcquire(request(commands.get(MAX_IN_FLIGHT).name())));
        proxy.releaseReplies();

        assertThat(get(attempt)).isInstanceOf(Granted.class);
        get(released);
    }

    /** Starts all calls before the first reply arrives. */
    private <T> List<T> together(List<AcquireCommand> commands, Function<AcquireCommand, Mono<T>> call) {
        proxy.holdReplies();
        Mono<List<T>> results =
                started(Flux.fromIterable(commands).flatMapSequential(call).collectList());
        proxy.releaseReplies();
        List<T> all = get(results);
        backend.ping().block(PATIENCE); // the last reply has freed its slot
        return all;
    }

    private static <T> Mono<T> started(Mono<T> call) {
        return Mono.fromFuture(call.toFuture());
    }

    private int transactionsSent() {
        return Collections.frequency(sent, "multi");
    }

    private List<String> requestsOfCycle() {
        sent.clear();
        cycle(backend, request(NAME));
        backend.ping().block(PATIENCE);
        return List.copyOf(sent);
    }

    private static List<String> newNames(int count) {
        return IntStream.range(0, count).mapToObj(i -> NAME + i).toList();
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

    private static List<AcquireCommand> requests(List<String> names) {
        return names.stream().map(ZooKeeperRequestsTest::request).toList();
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
