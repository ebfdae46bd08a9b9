package io.reactivelock.redis;

import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.redis.RedisFixture.LEASE;
import static io.reactivelock.redis.RedisFixture.command;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SetArgs;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** Commands that find the connection idle, and so leave alone. */
@Tag("nightly")
class LoneCommandTest {
    private static RedisServer server;
    private static RedisFixture fixture;

    private final Holder holder = holder();
    private TcpProxy proxy;
    private RedisClient client;
    private LockBackend backend;

    @BeforeAll
    static void start() {
        server = RedisServer.start();
        fixture = new RedisFixture(server);
        fixture.backend.connect().block(PATIENCE);
    }

    @AfterAll
    static void stop() {
        fixture.close();
        server.close();
    }

    @BeforeEach
    void open() {
        fixture.redis().flushall();
        proxy = TcpProxy.to(server.host(), server.port());
        client = RedisClient.create(fixture.client.getResources(), RedisURI.create(proxy.host(), proxy.port()));
        backend = RedisLockBackend.polling(client.connect(), fixture.prefix);
        cycle("warm");
    }

    @AfterEach
    void close() {
        fixture.redis().configSet("maxmemory", "0");
        proxy.heal();
        backend.close().block(PATIENCE);
        RedisFixture.shutdownAfterCuts(client);
        proxy.close();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, -1, 0x0A202B0D_FFC30A20L})
    @DisplayName("C3, D1: a holder may have any bytes")
    void storesAnyBytesOfAHolder(long bytes) {
        Holder binary = new Holder(bytes, bytes);
        long first = acquire("a", binary);
        assertThat(fixture.stored("a")).isEqualTo(new StoredLock(first, binary, false));
        assertThat(fixture.leaseLeft("a")).isBetween(1L, LEASE.toMillis());
        assertThat(get(backend.release("a", binary))).isTrue();
        assertThat(fixture.stored("a")).isEqualTo(new StoredLock(first, null, false));
        assertThat(fixture.redis().pttl(fixture.lockKey("a"))).isPositive();

        assertThat(acquire("a", holder)).isGreaterThan(first);

        assertThat(get(backend.release("a", binary))).as("a repeated release").isTrue();
        assertThat(fixture.stored("a").holder()).isEqualTo(holder);
    }

    @Test
    @DisplayName("D1, D5: a token is the server's time, unless the last token was higher")
    void aTokenIsTheServersTimeOrHigher() {
        long now = fixture.serverTime().toNanos() / 1_000;
        assertThat(acquire("new", holder())).isGreaterThanOrEqualTo(now);

        fixture.setFree("ahead", 9_000_000_000_000_000L);

        assertThat(acquire("ahead", holder())).isEqualTo(9_000_000_000_000_001L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "1-...", "0000000000000000x...", "0 foreign value!-..."})
    @DisplayName("A9: a foreign value is not overwritten")
    void doesNotOverwriteAForeignValue(String value) {
        fixture.redis().set(fixture.lockKey("a"), value, SetArgs.Builder.px(PATIENCE));

        assertThatExceptionOfType(LockBackendException.class)
                .isThrownBy(() -> acquire("a", holder))
                .matches(e -> e.kind() == Kind.PERMANENT);
        assertThat(fixture.redis().get(fixture.lockKey("a"))).isEqualTo(value);
    }

    @Test
    @DisplayName("F3: a release hands the lock to a waiter that came after the grant")
    void handsOffToAWaiterThatCameAfterTheGrant() {
        Holder waiter = holder();
        acquire("a", holder);
        get(fixture.backend.enqueue(command("a", waiter), PATIENCE));

        assertThat(get(backend.release("a", holder))).isTrue();

        assertThat(fixture.stored("a").holder()).isEqualTo(waiter);
    }

    @Test
    @DisplayName("C1, C2: a release after a loss frees no successor and creates no key")
    void aReleaseAfterALossFreesNoSuccessor() {
        Holder successor = holder();
        Holder flushed = holder();
        acquire("a", holder);
        acquire("b", flushed);
        fixture.expire("a");
        fixture.tryAcquire("a", successor);
        fixture.redis().del(fixture.lockKey("b"));

        assertThat(get(backend.release("a", holder))).isFalse();
        assertThat(get(backend.release("b", flushed))).isFalse();

        assertThat(fixture.stored("a").holder()).isEqualTo(successor);
        assertThat(fixture.redis().exists(fixture.lockKey("b"))).isZero();
    }

    @Test
    @DisplayName("A2, C3: a command that is repeated after a lost reply has one effect and the same result")
    void aRepeatedCommandHasOneEffect() {
        proxy.cutAfterReplyBytes(1, Cut.FIN);
        long token = token(get(untilAnswered(backend.tryAcquire(command("a", holder)))));
        assertThat(fixture.stored("a")).isEqualTo(new StoredLock(token, holder, false));

        proxy.heal();
        cycle("warm");
        Holder second = holder();
        acquire("b", second);
        proxy.cutAfterReplyBytes(1, Cut.FIN);

        assertThat(get(untilAnswered(backend.release("b", second)))).isTrue();
        assertThat(fixture.isHeld("b")).isFalse();
    }

    @Test
    @DisplayName("a release does not overtake an attempt that needs the slow path")
    void keepsTheOrder() {
        fixture.setFree("a", 9_000_000_000_000_000L);
        proxy.holdReplies();
        CompletableFuture<AttemptResult> attempt =
                backend.tryAcquire(command("a", holder)).toFuture();
        CompletableFuture<Boolean> release = backend.release("a", holder).toFuture();
        proxy.heal();

        assertThat(token(get(Mono.fromFuture(attempt)))).isEqualTo(9_000_000_000_000_001L);
        assertThat(get(Mono.fromFuture(release))).isTrue();
        assertThat(fixture.isHeld("a")).isFalse();
    }

    @Test
    @DisplayName("a cycle sends a replica no IFEQ, which a replica before Redis 8.4 would reject")
    void replicatesPlainCommands() throws IOException {
        fixture.redis().configSet("repl-diskless-sync-delay", "0");
        try (Socket replica = new Socket(server.host(), server.port())) {
            replica.setSoTimeout((int) PATIENCE.toMillis());
            replica.getOutputStream().write("SYNC\r\n".getBytes(ISO_8859_1));
            waitUntil(
                    "the replica is online",
                    () -> fixture.redis().info("replication").contains("state=online"));
            cycle("a");
            fixture.redis().set("end", "of the stream");

            List<String> stream = new BufferedReader(new InputStreamReader(replica.getInputStream(), ISO_8859_1))
                    .lines()
                    .takeWhile(line -> !line.equals("of the stream"))
                    .toList();

            assertThat(stream).contains(fixture.lockKey("a"), "KEEPTTL").doesNotContain("IFEQ");
        }
    }

    private long acquire(String name, Holder owner) {
        return token(get(backend.tryAcquire(command(name, owner))));
    }

    private void cycle(String name) {
        Holder owner = holder();
        acquire(name, owner);
        assertThat(get(backend.release(name, owner))).isTrue();
    }
}
