package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.redis.DirectoryCalls.hold;
import static io.reactivelock.redis.RedisFixture.CHECK;
import static io.reactivelock.redis.RedisFixture.LEASE;
import static io.reactivelock.redis.RedisFixture.command;
import static io.reactivelock.redis.RedisFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.AclSetuserArgs;
import io.lettuce.core.protocol.CommandType;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.Permits;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.testkit.LockNotesContract;
import io.reactivelock.testkit.PermitHandOffContract;
import io.reactivelock.testkit.PermitLocks;
import io.reactivelock.testkit.WaitQueueContract;
import io.reactivelock.testservers.RedisServer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;

/** Locks on a server that evicts keys with a TTL. */
@Tag("full")
class RedisEvictionTest {
    private static final String POLICY = "volatile-random";

    private static RedisServer server;

    private final RedisFixture fixture = new RedisFixture(server);
    private final Holder first = holder();

    @BeforeAll
    static void start() {
        server = RedisServer.start("maxmemory-policy " + POLICY);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @AfterEach
    void close() {
        fixture.redis().configSet("maxmemory", "0");
        fixture.redis().configSet("maxmemory-policy", POLICY);
        fixture.redis().flushall();
        fixture.close();
    }

    private LockBackend backend(String kind) {
        return kind.equals("permits") ? fixture.backend.permits().orElseThrow() : fixture.backend;
    }

    /** Lowers the memory limit until the server has evicted every key that it may. */
    private void evict() {
        fixture.redis().configSet("maxmemory", "1");
        waitUntil("the eviction", () -> !fixture.redis().info("keyspace").matches("(?s).*\\bexpires=[1-9].*"));
        fixture.redis().configSet("maxmemory", "0");
    }

    private List<String> copies() {
        return fixture.keys("*" + ScriptKeys.COPY);
    }

    @ParameterizedTest
    @ValueSource(strings = {"locks", "permits"})
    @DisplayName("D5: a lease survives an eviction before each of its calls, and its release leaves no copy")
    void keepsAnEvictedLease(String kind) {
        LockBackend backend = backend(kind);
        long token = token(get(backend.tryAcquire(command("a", first))));

        evict();
        assertThat(get(backend.tryAcquire(command("a", holder())))).isInstanceOf(AttemptResult.Busy.class);
        evict();
        assertThat(get(backend.renew(List.of(renewal("a", first))).single())).isInstanceOf(RenewalResult.Renewed.class);
        evict();
        assertThat(hold(backend.directory().orElseThrow(), "a").token()).isEqualTo(token);
        evict();
        assertThat(get(backend.release("a", first))).isTrue();

        assertThat(copies()).isEmpty();
        evict();
        assertThat(token(get(backend.tryAcquire(command("a", holder()))))).isGreaterThan(token);
    }

    @Test
    @DisplayName("D5: each lock of a batch survives an eviction")
    void keepsTheLocksOfABatch() {
        List<String> names = IntStream.range(0, 300).mapToObj(i -> "n" + i).toList();
        Flux<AttemptResult> attempts =
                Flux.fromIterable(names).flatMap(name -> fixture.backend.tryAcquire(command(name, holder())));
        assertThat(get(attempts.collectList())).hasOnlyElementsOfType(AttemptResult.Granted.class);

        evict();

        assertThat(get(attempts.collectList())).hasSameSizeAs(names).hasOnlyElementsOfType(AttemptResult.Busy.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"locks", "permits"})
    @DisplayName("D5: an eviction undoes neither a renewal, a hand-off nor a revocation")
    void restoresTheLatestState(String kind) {
        LockBackend backend = backend(kind);
        LockDirectory directory = backend.directory().orElseThrow();
        WaitQueue queue = backend.waitQueue().orElseThrow();
        Holder second = holder();
        get(backend.tryAcquire(new AcquireCommand("a", first, LEASE.dividedBy(2), 0, 1)));
        get(backend.renew(List.of(renewal("a", first))).single());
        evict();
        assertThat(hold(directory, "a").remaining()).isGreaterThan(LEASE.dividedBy(2));

        queue.signals().cache().blockFirst(PATIENCE); // stays subscribed, or permits would skip this client
        get(queue.enqueue(command("a", second), CHECK));
        get(backend.release("a", first));
        evict();
        ListedHold handedOff = hold(directory, "a");
        assertThat(handedOff.holder()).isEqualTo(second);

        assertThat(get(directory.revoke("a", handedOff))).isTrue();
        evict();
        assertThat(hold(directory, "a").isRevoked()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"locks", "permits"})
    @DisplayName("D5: an evicted lease still expires")
    void letsAnEvictedLeaseExpire(String kind) {
        LockBackend backend = backend(kind);
        get(backend.tryAcquire(new AcquireCommand("a", first, Duration.ofMillis(50), 0, 1)));

        waitUntil("the next grant", () -> {
            evict();
            return get(backend.tryAcquire(command("a", holder()))) instanceof AttemptResult.Granted;
        });
    }

    @Test
    @DisplayName("D5: a note survives an eviction, so a job's period does not run twice")
    void keepsAnEvictedNote() {
        LockNotes notes = fixture.backend.notes().orElseThrow();
        get(notes.write("a", 7, "text", LEASE));

        evict();
        assertThat(get(notes.write("a", 6, "older", LEASE))).isFalse();
        evict();
        assertThat(get(notes.read("a")).text()).isEqualTo("text");
    }

    @Test
    @DisplayName("D5: a backend in use deletes expired copies, and no others")
    void deletesExpiredCopies() {
        get(fixture.backend.notes().orElseThrow().write("old", 1, "text", Duration.ofMillis(1)));
        fixture.redis().set(fixture.lockKey("dead") + ScriptKeys.COPY, "1000 a value");

        waitUntil("the sweep", () -> {
            fixture.tryAcquire("held", first);
            return copies().size() == 1;
        });

        assertThat(copies()).containsExactly(fixture.lockKey("held") + ScriptKeys.COPY);
    }

    @ParameterizedTest
    @ValueSource(strings = {"locks", "permits"})
    @DisplayName("D5: a full server loses the copy of an ended lease long before its key expires, and keeps the others")
    void deletesTheCopiesOfEndedLeases(String kind) {
        LockBackend backend = backend(kind);
        token(get(backend.tryAcquire(command("held", first))));
        token(get(backend.tryAcquire(new AcquireCommand("ended", first, Duration.ofMillis(1), 0, 1))));
        for (Duration time : List.of(LEASE, Duration.ofMillis(1))) {
            token(get(
                    backend("permits").tryAcquire(new AcquireCommand("two", holder(), time, 0, 1, new Permits(1, 2)))));
        }
        fixture.redis().configSet("maxmemory", "1");

        waitUntil("the sweep", () -> {
            backend.tryAcquire(command("held", holder())).onErrorComplete().block(PATIENCE);
            return copies().stream().noneMatch(copy -> copy.contains("{ended}"));
        });

        assertThat(copies()).hasSize(2);
    }

    @Test
    @DisplayName("D5: a waiter asks again within a second, because nothing else restores an evicted queue")
    void restoresAnEvictedQueue() {
        Holder waiter = holder();
        fixture.tryAcquire("a", first);
        assertThat(get(fixture.backend.enqueue(command("a", waiter), CHECK)))
                .isInstanceOfSatisfying(
                        AttemptResult.Queued.class,
                        queued -> assertThat(queued.checkAfter()).isEqualTo(Duration.ofSeconds(1)));

        evict();
        fixture.release("a", first);

        assertThat(get(fixture.backend.enqueue(command("a", waiter), CHECK))).isInstanceOf(AttemptResult.Granted.class);
    }

    @ParameterizedTest
    @CsvSource({"locks, permits", "permits, locks"})
    @DisplayName("D5, I9: an evicted lease still keeps the other kind from using its name")
    void refusesTheNameOfAnEvictedLease(String held, String other) {
        token(get(backend(held).tryAcquire(command("a", first))));

        evict();

        assertThatThrownBy(() -> get(backend(other).tryAcquire(command("a", holder()))))
                .hasMessageContaining("would not exclude each other");
    }

    @Test
    @DisplayName("D5: a server that hides its policy counts as one that evicts")
    void keepsCopiesIfThePolicyIsHidden() {
        fixture.redis()
                .aclSetuser(
                        "blind",
                        AclSetuserArgs.Builder.on()
                                .addPassword("secret")
                                .allKeys()
                                .allCommands()
                                .removeCommand(CommandType.INFO));
        LockBackend blind = RedisLockBackend.create("redis://blind:secret@" + server.host() + ":" + server.port());
        get(blind.tryAcquire(command("a", first)));

        evict();

        assertThat(get(blind.tryAcquire(command("a", holder())))).isInstanceOf(AttemptResult.Busy.class);
        blind.close().block(PATIENCE);
    }

    @Test
    @DisplayName("D5: a user without INFO and SCAN leaves no copies, which it could not delete")
    void keepsNoCopiesWithoutInfoAndScan() throws IOException {
        fixture.redis().configSet("maxmemory-policy", "noeviction");
        LockBackend user = backendOf(RedisAclTest.rules().filter(rule -> !rule.matches("\\+(info|scan)")));

        token(get(user.tryAcquire(command("a", first))));
        get(user.notes().orElseThrow().write("a", 1, "text", LEASE));

        assertThat(fixture.redis().keys("lock:*")).containsExactlyInAnyOrder("lock:{a}", "lock:{a}:note");
        user.close().block(PATIENCE);
    }

    @Test
    @DisplayName("D5: a user without SCAN is refused on a server that is known to evict")
    void refusesAUserWithoutScan() throws IOException {
        fixture.redis().configSet("maxmemory", "1gb");
        LockBackend user = backendOf(RedisAclTest.rules().filter(rule -> !rule.equals("+scan")));

        assertThatThrownBy(() -> get(user.tryAcquire(command("a", first))))
                .isInstanceOf(LockBackendException.class)
                .hasMessageContainingAll(POLICY, "+scan");
        user.close().block(PATIENCE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"locks", "permits"})
    @DisplayName("D5, O1: the documented viewer, who cannot write, can list and inspect an evicted lease and its note")
    void showsAnEvictedLeaseToAViewer(String kind) throws IOException {
        UnaryOperator<LockBackend> ofKind =
                locks -> kind.equals("permits") ? locks.permits().orElseThrow() : locks;
        LockBackend owner = RedisLockBackend.create(server.uri());
        LockBackend viewer = backendOf(RedisAclTest.documented("(?s).*ACL SETUSER viewer ([^`]+)```.*"));
        long token = token(get(ofKind.apply(owner).tryAcquire(command("a", first))));
        get(owner.notes().orElseThrow().write("a", token, "text", LEASE));

        evict();

        assertThat(DirectoryCalls.pass(ofKind.apply(viewer), "")).containsExactly("a");
        assertThat(hold(ofKind.apply(viewer).directory().orElseThrow(), "a").token())
                .isEqualTo(token);
        assertThat(get(viewer.notes().orElseThrow().read("a")).text()).isEqualTo("text");
        owner.close().then(viewer.close()).block(PATIENCE);
    }

    @Test
    @DisplayName("O2: a pass reports a lock once, although it has a copy")
    void listsALockWithACopyOnce() {
        fixture.tryAcquire("a", first);
        LockListing listing =
                fixture.backend.directory().orElseThrow().listing().orElseThrow();

        List<ListedPage> steps = get(listing.list("", null)
                .expand(step -> step.next() == null ? Flux.empty() : listing.list("", step.next()))
                .collectList());

        assertThat(steps.stream().flatMap(step -> step.locks().stream())).hasSize(1);
    }

    private LockBackend backendOf(Stream<String> rules) {
        RedisAclTest.permit(fixture.redis(), rules.toList());
        return RedisLockBackend.create("redis://locks:secret@" + server.host() + ":" + server.port());
    }

    @Test
    @DisplayName("D5: a server that may evict any key is refused until its policy changes, and then needs no copies")
    void refusesAServerThatEvictsAnyKey() {
        fixture.redis().configSet("maxmemory-policy", "allkeys-lru");
        fixture.redis().configSet("maxmemory", "1gb");

        for (Runnable call : List.<Runnable>of(
                () -> fixture.tryAcquire("a", first),
                () -> fixture.backend.ping().block(PATIENCE),
                () -> fixture.backend.notes().orElseThrow().read("a").block(PATIENCE))) {
            assertThatThrownBy(call::run)
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.kind()).isEqualTo(LockBackendException.Kind.PERMANENT))
                    .hasMessageContainingAll("allkeys-lru", "noeviction");
        }

        fixture.redis().configSet("maxmemory-policy", "noeviction");
        assertThat(fixture.tryAcquire("a", first)).isInstanceOf(AttemptResult.Granted.class);
        assertThat(fixture.keys("*")).containsExactly(fixture.lockKey("a"));
    }

    @Nested
    @Tag("nightly")
    class OfLocks implements WaitQueueContract, LockNotesContract, RedisDirectoryContract {
        @Override
        public LockBackend backend() {
            return fixture.backend;
        }

        @Override
        public LockBackend another() {
            return fixture.otherBackend();
        }
    }

    @Nested
    @Tag("nightly")
    class OfPermits implements PermitHandOffContract, RedisDirectoryContract {
        @Override
        public LockBackend backend() {
            return fixture.backend.permits().orElseThrow();
        }

        @Override
        public LockBackend another() {
            return PermitLocks.of(fixture.otherBackend().claimTime(Duration.ofSeconds(10)));
        }
    }
}
