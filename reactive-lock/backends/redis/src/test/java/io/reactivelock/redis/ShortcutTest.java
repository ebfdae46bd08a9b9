package io.reactivelock.redis;

import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.redis.RedisFixture.LEASE;
import static io.reactivelock.redis.RedisFixture.PATIENCE;
import static io.reactivelock.redis.RedisFixture.await;
import static io.reactivelock.redis.RedisFixture.command;
import static io.reactivelock.redis.RedisFixture.get;
import static io.reactivelock.redis.RedisFixture.holder;
import static io.reactivelock.redis.RedisFixture.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** Lone commands of a backend that has seen free locks. Each result must be the same with and without SET IFEQ. */
class ShortcutTest {
    private static RedisServer server;
    private static RedisFixture fixture;

    private final Holder holder = holder();
    private TcpProxy proxy;
    private RedisClient client;
    private StatefulRedisConnection<String, String> connection;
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
        connection = client.connect();
        backend = RedisLockBackend.polling(connection, fixture.prefix);
        cycle("warm");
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

    @Test
    @DisplayName("a lone attempt sends neither queue keys nor terms")
    void shortRequest() {
        long before = proxy.requestBytes();

        acquire("a", holder);

        assertThat(proxy.requestBytes() - before).isLessThan(150);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, -1, 0x0A202B0D_FFC30A20L})
    @DisplayName("C3, D1: shortcuts store the values of lock.lua, with any bytes in a holder")
    void sameValues(long bytes) {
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
        assertThat(fixture.cost(() -> get(backend.release("a", holder))).containsKey("evalsha"))
                .isEqualTo(!fixture.hasConditionalSet());
    }

    @Test
    @DisplayName("D1, D5: a token is the server's time, unless the last token was higher")
    void tokens() {
        long now = fixture.serverTime().toNanos() / 1_000;
        assertThat(acquire("new", holder())).isGreaterThanOrEqualTo(now);

        fixture.setFree("ahead", 9_000_000_000_000_000L);

        assertThat(acquire("ahead", holder())).isEqualTo(9_000_000_000_000_001L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "1-...", "0000000000000000x...", "0 foreign value!-..."})
    @DisplayName("A9: a foreign value is not overwritten")
    void foreignValue(String value) {
        fixture.redis().set(fixture.lockKey("a"), value, SetArgs.Builder.px(PATIENCE));

        assertThatExceptionOfType(LockBackendException.class)
                .isThrownBy(() -> acquire("a", holder))
                .matches(e -> e.kind() == Kind.PERMANENT);
        assertThat(fixture.redis().get(fixture.lockKey("a"))).isEqualTo(value);
    }

    @Test
    @DisplayName("a busy lock costs one more call, but only after a free one")
    void busyLock() {
        fixture.tryAcquire("a", holder());
        Runnable attempt =
                () -> assertThat(get(backend.tryAcquire(command("a", holder)))).isInstanceOf(Busy.class);

        assertThat(fixture.cost(attempt)).containsEntry("evalsha", 2L);
        assertThat(fixture.cost(attempt)).containsEntry("evalsha", 1L);
    }

    @Test
    @DisplayName("F3: a release hands the lock to a waiter that came after the grant")
    void handsOff() {
        Holder waiter = holder();
        acquire("a", holder);
        get(fixture.backend.enqueue(command("a", waiter), PATIENCE));

        assertThat(get(backend.release("a", holder))).isTrue();

        assertThat(fixture.stored("a").holder()).isEqualTo(waiter);
    }

    @Test
    @DisplayName("C1, C2: a release after a loss frees no successor and creates no key")
    void lostLease() {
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
    @DisplayName("A2, C3: a shortcut that is repeated after a lost reply has one effect and the same result")
    void lostReplies() {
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
    @DisplayName("a later attempt does not overtake a release that the server declines")
    void keepsTheOrder() {
        Holder waiter = holder();
        acquire("a", holder);
        get(fixture.backend.enqueue(command("a", waiter), PATIENCE));
        proxy.holdReplies();
        CompletableFuture<Boolean> release = backend.release("a", holder).toFuture();
        CompletableFuture<AttemptResult> attempt =
                backend.tryAcquire(command("a", holder)).toFuture();
        proxy.heal();

        assertThat(get(Mono.fromFuture(release))).isTrue();
        assertThat(get(Mono.fromFuture(attempt))).isInstanceOf(Busy.class);
        assertThat(fixture.stored("a").holder()).isEqualTo(waiter);
    }

    @Test
    @DisplayName("A3, A4: a repeat that cannot be sent is an unknown outcome, and its shortcut is not sent again")
    void repeatWithoutConnection() {
        proxy.swallowReplies();
        CompletableFuture<AttemptResult> attempt =
                backend.tryAcquire(command("a", holder)).toFuture();
        await("the lock was granted", () -> fixture.isHeld("a"));
        proxy.refuse();
        proxy.cut(Cut.FIN);
        await("the connection broke", () -> !connection.isOpen());

        assertThatExceptionOfType(LockBackendException.class).isThrownBy(() -> acquire("a", holder()));

        assertThatExceptionOfType(LockBackendException.class)
                .isThrownBy(() -> get(Mono.fromFuture(attempt)))
                .matches(e -> e.kind() == Kind.UNKNOWN);

        fixture.redis().del(fixture.lockKey("a"));
        proxy.heal();
        get(untilAnswered(backend.tryAcquire(command("b", holder()))));

        assertThat(fixture.isHeld("a")).isFalse();
    }

    @Test
    @DisplayName("A7: a server that refuses the SET still releases, and later releases use the script at once")
    void refusedSet() {
        acquire("a", holder);
        fixture.redis().configSet("maxmemory", "1");

        assertThat(get(backend.release("a", holder))).isTrue();

        fixture.redis().configSet("maxmemory", "0");
        assertThat(fixture.isHeld("a")).isFalse();
        assertThat(fixture.cost(() -> cycle("a"))).containsEntry("evalsha", 2L).containsEntry("set", 1L);
    }

    @Test
    @DisplayName("A7: an emptied script cache gets the shortcut's script again")
    void unknownScript() {
        fixture.redis().scriptFlush();

        assertThat(fixture.cost(() -> acquire("a", holder)))
                .isEqualTo(Map.of("evalsha", 1L, "eval", 1L, "get", 1L, "time", 1L, "psetex", 1L));
        assertThat(fixture.cost(() -> acquire("b", holder()))).doesNotContainKey("eval");
    }

    @Test
    @DisplayName("C1: a server that ignores the condition gets no conditional release")
    void ignoredCondition() {
        // MSET answers the probe with OK, as a SET without conditions would
        try (RedisServer careless = RedisServer.start("rename-command SET \"\"", "rename-command MSET SET");
                RedisFixture other = new RedisFixture(careless)) {
            other.tryAcquire("warm", holder());
            other.backend.connect().block(PATIENCE);
            other.redis().configResetstat();
            for (String name : new String[] {"probes", "a"}) {
                other.tryAcquire(name, holder);
                other.redis().del(other.lockKey(name));

                Map<String, Long> cost = other.cost(() -> other.release(name, holder));

                assertThat(cost.containsKey("mset") || cost.containsKey("set")).isEqualTo(name.equals("probes"));
                assertThat(other.redis().info("errorstats")).doesNotContain("errorstat_ERR");
            }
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
