package io.reactivelock.zookeeper;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockException;
import io.reactivelock.LockRequest;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Each test expects an error, and then checks that no session, watch, node or thread is left. */
@DisplayName("G7: bad input leaks no resource")
@Isolated("it counts the threads of the JVM")
@Tag("full")
class ZooKeeperBadInputTest {
    private static final Set<String> COUNTED =
            Set.of("zk_global_sessions", "zk_watch_count", "zk_znode_count", "zk_ephemerals_count");
    private static final Duration WAIT_TIME = Duration.ofSeconds(1);

    private static ZooKeeperEnsemble server;
    private static ZooKeeperFixture fixture;

    @BeforeAll
    static void open() {
        server = ZooKeeperEnsemble.start(1);
        fixture = new ZooKeeperFixture(server);
    }

    @AfterAll
    static void close() {
        fixture.close();
        server.close();
    }

    /** Counts the server's sessions, watches and nodes, and the threads of clients. */
    private static Map<String, Long> resourceCounts() {
        Map<String, Long> counts = server.ask(0, "mntr")
                .lines()
                .map(line -> line.split("\\s", -1))
                .filter(line -> COUNTED.contains(line[0]))
                .collect(Collectors.toMap(line -> line[0], line -> Long.parseLong(line[1])));
        counts.put(
                "threads",
                Thread.getAllStackTraces().keySet().stream()
                        .filter(thread -> thread.getName().contains("-SendThread(")
                                || thread.getName().endsWith("-EventThread")
                                || thread.getName().startsWith("reactive-lock"))
                        .count());
        return counts;
    }

    private static void assertRefused(
            ZooKeeperLockBackend backend, Supplier<LockRequest> request, Class<? extends Throwable> error, String why) {
        Map<String, Long> before = resourceCounts();
        LockClient client = LockClient.create(backend);
        assertThatThrownBy(() -> client.acquire(request.get()).block(PATIENCE))
                .isInstanceOf(error)
                .hasMessageContaining(why);
        client.close().block(PATIENCE);
        waitUntil(
                "the counts are back at " + before,
                () -> resourceCounts().entrySet().stream()
                        .allMatch(now -> now.getValue() <= before.getOrDefault(now.getKey(), 0L)));
    }

    private static LockRequest request() {
        return LockRequest.of("a").waitTime(WAIT_TIME);
    }

    private static ZooKeeperLockBackend backend(String chroot) {
        return ZooKeeperLockBackend.create(server.connectString() + chroot);
    }

    @Test
    @DisplayName("A name with a control character and a lease time beyond the session's limit are rejected")
    void rejectsAnInvalidNameOrLeaseTime() {
        assertRefused(backend(""), () -> LockRequest.of("a\n"), IllegalArgumentException.class, "control");
        assertRefused(
                backend(""), () -> request().leaseTime(Duration.ofSeconds(31)), IllegalArgumentException.class, "30");
    }

    @Test
    @DisplayName("A missing chroot is reported")
    void reportsAMissingChroot() {
        assertRefused(backend("/nowhere"), ZooKeeperBadInputTest::request, LockBackendException.class, "chroot");
    }

    @Test
    @DisplayName("Wrong credentials are reported as a missing permission")
    void reportsWrongCredentials() {
        ZooKeeperFixture.call(() -> {
            fixture.admin.addAuthInfo("digest", "shop:secret".getBytes(UTF_8));
            return fixture.admin.create(
                    LockQueue.container("a"), new byte[0], ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
        });
        assertRefused(
                ZooKeeperLockBackend.create((timeout, watcher) -> {
                    ZooKeeper handle = new ZooKeeper(server.connectString(), timeout, watcher);
                    handle.addAuthInfo("digest", "shop:guess".getBytes(UTF_8));
                    return handle;
                }),
                ZooKeeperBadInputTest::request,
                LockBackendException.class,
                "permission");
    }

    @Test
    @DisplayName("An unreachable server is reported")
    void reportsAnUnreachableServer() {
        assertRefused(
                ZooKeeperLockBackend.create("127.0.0.1:1"), ZooKeeperBadInputTest::request, LockException.class, "'a'");
    }
}
