package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.redis.DirectoryCalls.hold;
import static io.reactivelock.redis.DirectoryCalls.pass;
import static io.reactivelock.redis.RedisFixture.command;
import static io.reactivelock.redis.RedisFixture.renewal;
import static io.reactivelock.redis.RenewalProbe.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import reactor.core.publisher.Mono;

/** The permissions in docs/stores/redis.md are sufficient, and each is needed. The server's ACL log shows refusals. */
@Tag("full")
class RedisAclTest {
    /** Optional commands: Lettuce's handshake, the PING after a silence, and INFO and SCAN for servers that evict. */
    private static final Set<String> OPTIONAL = Set.of("hello", "client", "info", "ping", "scan");

    private static final LockRequest REQUEST =
            LockRequest.of("a").renewalInterval(Duration.ofMillis(40)).waitTime(PATIENCE);

    private static final String QUEUE = "lock:{a}:wait";

    private static RedisServer server;
    private static RedisClient admin;
    private static RedisCommands<String, String> redis;

    @BeforeAll
    static void start() {
        server = RedisServer.start();
        admin = RedisClient.create(server.uri());
        redis = admin.connect().sync();
    }

    @AfterAll
    static void stop() {
        admin.shutdown(Duration.ZERO, Duration.ofSeconds(2));
        server.close();
    }

    static Stream<String> rules() throws IOException {
        return documented("(?s).*ACL SETUSER locks ([^`]+)```.*");
    }

    /** Returns the words of the page that the pattern's group matches. */
    static Stream<String> documented(String place) throws IOException {
        String guide = Files.readString(Path.of("..", "..", "..", "docs", "stores", "redis.md"));
        return Stream.of(guide.replaceFirst(place, "$1").strip().split("\\s+"));
    }

    static Stream<String> commands() throws IOException {
        return rules().filter(rule -> rule.startsWith("+") && !OPTIONAL.contains(rule.substring(1)));
    }

    @Test
    @DisplayName("the documented permissions are enough")
    void theDocumentedPermissionsAreEnough() throws IOException {
        permit(rules().toList());

        useLocks();

        assertThat(refused()).isSubsetOf(OPTIONAL);
    }

    @Test
    @DisplayName("a bridge needs the keys of the legacy prefix, and no further command")
    void aBridgeNeedsOnlyTheLegacyKeys() throws IOException {
        permit(Stream.concat(rules(), Stream.of("~old:*")).toList());
        RedisLockBackend bridge = userBackend().legacyKeyPrefix("old");
        Holder first = holder();
        Holder second = holder();

        bridge.tryAcquire(command("a", first))
                .then(bridge.enqueue(command("a", second), PATIENCE))
                .thenMany(bridge.renew(List.of(renewal("a", first))))
                .then(bridge.release("a", first))
                .then(bridge.leave("a", second))
                .then(bridge.close())
                .block(PATIENCE);

        assertThat(refused()).isSubsetOf(OPTIONAL);
    }

    @Test
    @DisplayName("O1: the documented viewer, who cannot write, can inspect and list")
    void aViewerCanInspectAndList() throws IOException {
        permit(documented("(?s).*ACL SETUSER viewer ([^`]+)```.*").toList());
        RedisLockBackend owner = RedisLockBackend.create(admin);
        RedisLockBackend viewer = userBackend();
        List<LockBackend> viewed = kinds(viewer);
        kinds(owner).forEach(backend -> contend(backend, "a"));
        get(owner.notes().orElseThrow().write("a", 1, "text", PATIENCE));

        for (LockBackend backend : viewed) {
            assertThat(pass(backend, "")).containsExactly("a");
            assertThat(get(backend.directory().orElseThrow().inspect("a")).waiting())
                    .isOne();
        }
        assertThat(get(viewer.notes().orElseThrow().read("a")).text()).isEqualTo("text");
        assertThat(refused()).isSubsetOf(OPTIONAL);
        Mono.when(owner.close(), viewer.close()).block(PATIENCE);
    }

    @Test
    @DisplayName("O3: a revocation needs no further permission, and works on a server that is out of memory")
    void aRevocationNeedsNoFurtherPermission() throws IOException {
        permit(Stream.concat(rules(), Stream.of("+zrange")).toList());
        RedisLockBackend operator = userBackend();
        kinds(operator).forEach(backend -> contend(backend, "a"));

        redis.configSet("maxmemory", "1");
        try {
            for (LockBackend backend : kinds(operator)) {
                LockDirectory directory = backend.directory().orElseThrow();
                ListedHold hold = hold(directory, "a");
                assertThat(get(directory.revoke("a", hold))).isTrue();
                directory.release("a", hold).block(PATIENCE);
                assertThat(get(directory.revoke("a", hold))).isFalse();
            }
        } finally {
            redis.configSet("maxmemory", "0");
        }
        assertThat(refused()).isSubsetOf(OPTIONAL);
        operator.close().block(PATIENCE);
    }

    private static RedisLockBackend userBackend() {
        return RedisLockBackend.create("redis://locks:secret@" + server.host() + ":" + server.port());
    }

    private static List<LockBackend> kinds(RedisLockBackend backend) {
        return List.of(
                backend.keyPrefix("lock:shared").permits().orElseThrow(),
                backend,
                backend.keyPrefix("lock:new").legacyKeyPrefix("lock:old"));
    }

    private static void contend(LockBackend backend, String name) {
        for (int i = 0; i < 2; i++) {
            get(backend.waitQueue()
                    .orElseThrow()
                    .enqueue(new AcquireCommand(name, holder(), PATIENCE, 0, 1), PATIENCE));
        }
    }

    @ParameterizedTest
    @MethodSource("commands")
    @DisplayName("each documented permission is needed")
    void eachDocumentedPermissionIsNeeded(String permission) throws IOException {
        permit(rules().filter(rule -> !rule.equals(permission)).toList());

        useLocks();

        waitUntil(permission + " is refused", () -> refused().contains(permission.substring(1)));
    }

    private static void permit(List<String> rules) {
        redis.flushall();
        redis.scriptFlush();
        permit(redis, rules);
    }

    /** Recreates the user, and clears the ACL log. */
    static void permit(RedisCommands<String, String> redis, List<String> rules) {
        CommandArgs<String, String> user =
                new CommandArgs<>(StringCodec.UTF8).add("SETUSER").add("locks").add("reset");
        rules.forEach(user::add);
        redis.dispatch(CommandType.ACL, new StatusOutput<>(StringCodec.UTF8), user);
        redis.aclLogReset();
    }

    /** Uses every feature, or stops when the server refuses a required command. */
    private static void useLocks() {
        LockClient holder = client();
        LockClient waiter = client();
        LockClient quitter = client();
        holder.acquire(REQUEST)
                .flatMap(held -> quitter.tryAcquire(REQUEST)
                        .then(quitter.acquire(REQUEST).takeUntilOther(until(RedisAclTest::isWaiting)))
                        .then(until(() -> redis.exists(QUEUE) == 0))
                        .then(Mono.when(
                                waiter.acquire(REQUEST).flatMap(Lease::release),
                                until(RedisAclTest::isWaiting)
                                        .then(RenewalProbe.next(held))
                                        .then(held.release()))))
                .onErrorComplete(e -> isRefusing())
                .takeUntilOther(until(RedisAclTest::isRefusing))
                .block(PATIENCE);
        Mono.when(holder.close(), waiter.close(), quitter.close()).block(PATIENCE);
    }

    /** Returns whether a waiter is queued, and its client has subscribed and sent a heartbeat. */
    private static boolean isWaiting() {
        return redis.exists(QUEUE) == 1
                && !redis.pubsubChannels().isEmpty()
                && !RedisFixture.keys(redis, "lock:wake:*").isEmpty();
    }

    private static LockClient client() {
        return LockClient.create(
                userBackend(),
                LockClientOptions.defaults()
                        .backOff(Duration.ofMillis(20), Duration.ofMillis(100)) // also speeds up the heartbeats
                        .disposeTimeout(Duration.ofMillis(100)));
    }

    private static boolean isRefusing() {
        return !OPTIONAL.containsAll(refused());
    }

    private static Set<String> refused() {
        return refused(redis);
    }

    static Set<String> refused(RedisCommands<String, String> redis) {
        return redis.aclLog().stream()
                .map(entry -> String.valueOf(entry.get("object")))
                .map(command -> command.replaceFirst("\\|.*", ""))
                .collect(Collectors.toSet());
    }
}
