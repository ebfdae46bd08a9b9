package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.redis.RedisFixture.LEASE;
import static io.reactivelock.redis.RedisFixture.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.lettuce.core.AclSetuserArgs;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.protocol.CommandType;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.Renewal;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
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

/** A4: a command has its effect, its reply is lost with the connection, and Redis refuses Lettuce's repeat. */
@Tag("full")
class RedisReplayTest {
    private static RedisServer server;
    private static RedisFixture fixture;

    private final Holder holder = holder();
    private TcpProxy proxy;
    private RedisClient client;
    private RedisLockBackend backend;

    @BeforeAll
    static void start() {
        server = RedisServer.start();
        fixture = new RedisFixture(server);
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
        // The backend never replaces these connections, so only Lettuce reconnects.
        backend = RedisLockBackend.create(client.connect(), client.connectPubSub())
                .keyPrefix(fixture.prefix);
        get(backend.tryAcquire(command("warm", holder())));
    }

    @AfterEach
    void close() {
        fixture.redis().replicaofNoOne();
        fixture.redis().aclSetuser("default", AclSetuserArgs.Builder.allCommands());
        backend.close().block(PATIENCE);
        RedisFixture.shutdownAfterCuts(client);
        proxy.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"fast path", "slow path", "script text"})
    void reportsAGrantAsUnknown(String call) {
        AcquireCommand command = new AcquireCommand("a", holder, LEASE, call.equals("fast path") ? 0 : 1, 1);

        LockBackendException failure = repeat(backend.tryAcquire(command), () -> fixture.isHeld("a"), () -> {
            if (call.equals("script text")) {
                fixture.redis().scriptFlush();
            }
            demote();
        });

        assertThat(failure.kind()).isEqualTo(Kind.UNKNOWN);
        assertThat(failure).hasMessageContaining("replica");
    }

    @Test
    void reportsAGrantOfPermitsAsUnknown() {
        var permits = backend.permits().orElseThrow();
        get(permits.tryAcquire(command("warm-permits", holder())));

        assertUnknown(permits.tryAcquire(command("a", holder)), () -> exists(":permits"));
    }

    @Test
    void reportsANoteAsUnknown() {
        var notes = backend.notes().orElseThrow();
        get(notes.write("warm", 1, "text", LEASE));

        assertUnknown(notes.write("a", 1, "text", LEASE), () -> exists(":note"));
    }

    @Test
    void reportsARenewalAsUnknown() {
        get(backend.tryAcquire(new AcquireCommand("a", holder, Duration.ofDays(1), 0, 1)));
        backend.ping().block(PATIENCE);

        assertUnknown(
                backend.renew(List.of(new Renewal("a", holder, LEASE))).last(),
                () -> fixture.leaseLeft("a") <= LEASE.toMillis());
    }

    @Test
    void reportsARevocationAsUnknown() {
        get(backend.tryAcquire(command("a", holder)));
        LockDirectory directory = backend.directory().orElseThrow();
        ListedHold hold = get(directory.inspect("a")).holds().get(0);

        assertUnknown(
                directory.revoke("a", hold),
                () -> !holder.equals(fixture.stored("a").holder()));
    }

    @Test
    void keepsAForeignKeyPermanent() {
        LockBackendException failure = repeat(
                backend.tryAcquire(command("a", holder)),
                () -> fixture.isHeld("a"),
                () -> fixture.redis().set(fixture.lockKey("a"), "foreign"));

        assertThat(failure.kind()).isEqualTo(Kind.PERMANENT);
    }

    @Test
    void keepsTheRefusalOfAFirstCallTransient() {
        demote();

        assertThat(failureOf(backend.tryAcquire(command("a", holder))).kind()).isEqualTo(Kind.TRANSIENT);
    }

    @Test
    @DisplayName("D10: a grant without its replicas is unknown if its release fails")
    void reportsAGrantAsUnknownIfItsReleaseFails() {
        proxy.holdReplies();
        CompletableFuture<?> attempt = backend.replicas(1, Duration.ofMillis(1))
                .tryAcquire(command("a", holder))
                .toFuture();
        waitUntil("the lock was granted", () -> fixture.isHeld("a"));
        demote();
        proxy.heal();

        assertThat(failureOf(Mono.fromFuture(attempt)).kind()).isEqualTo(Kind.UNKNOWN);
    }

    private void assertUnknown(Mono<?> call, BooleanSupplier hasEffect) {
        AclSetuserArgs noScripts =
                AclSetuserArgs.Builder.removeCommand(CommandType.EVALSHA).removeCommand(CommandType.EVAL);

        LockBackendException failure =
                repeat(call, hasEffect, () -> fixture.redis().aclSetuser("default", noScripts));

        assertThat(failure.kind()).isEqualTo(Kind.UNKNOWN);
        assertThat(failure).hasMessageContaining("NOPERM");
    }

    private LockBackendException repeat(Mono<?> call, BooleanSupplier hasEffect, Runnable refuse) {
        proxy.holdReplies();
        CompletableFuture<?> result = call.toFuture();
        waitUntil("the call has its effect", hasEffect::getAsBoolean);
        refuse.run();
        proxy.cut(Cut.FIN);
        proxy.heal();
        return failureOf(Mono.fromFuture(result));
    }

    private static LockBackendException failureOf(Mono<?> call) {
        return catchThrowableOfType(LockBackendException.class, () -> call.block(PATIENCE));
    }

    /** The master is the server itself, so that it keeps its data. */
    private static void demote() {
        fixture.redis().replicaof(server.host(), server.port());
    }

    private static boolean exists(String suffix) {
        return fixture.redis().exists(fixture.lockKey("a") + suffix) == 1;
    }
}
