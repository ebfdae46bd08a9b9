package io.reactivelock.etcd;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockException;
import io.reactivelock.LockRequest;
import io.reactivelock.testservers.EtcdExtension;
import io.reactivelock.testservers.EtcdServer;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Checks that bad input fails promptly. Each test then counts etcd's leases, watches and keys, and the JVM's threads.
 */
@DisplayName("G7: bad input leaks nothing")
@Isolated("it counts the threads of the JVM")
@Tag("full")
class EtcdBadInputTest {
    @RegisterExtension
    static final EtcdExtension ETCD = EtcdExtension.ofOnesOwn();

    private static EtcdServer server;
    private static EtcdFixture fixture;

    @BeforeAll
    static void open() {
        server = EtcdServer.start();
        fixture = new EtcdFixture(server);
    }

    @AfterAll
    static void close() {
        fixture.close();
        server.close();
    }

    private static List<Long> left() {
        return List.of(
                fixture.metric("etcd_debugging_lease_granted_total")
                        - fixture.metric("etcd_debugging_lease_revoked_total"),
                fixture.metric("etcd_debugging_mvcc_watch_stream_total"),
                fixture.metric("etcd_debugging_mvcc_keys_total"),
                Thread.getAllStackTraces().keySet().stream()
                        .filter(thread -> thread.getName().startsWith("reactive-lock"))
                        .count());
    }

    private static void assertRefused(
            EtcdLockBackend backend, Supplier<LockRequest> request, Class<? extends Throwable> error, String why) {
        List<Long> before = left();
        LockClient client = LockClient.create(backend);
        assertThatThrownBy(() -> client.acquire(request.get()).block(PATIENCE))
                .isInstanceOf(error)
                .hasMessageContaining(why);
        client.close().block(PATIENCE);
        waitUntil("the counts are back at " + before, () -> {
            List<Long> now = left();
            return IntStream.range(0, now.size()).allMatch(i -> now.get(i) <= before.get(i));
        });
    }

    private static LockRequest request() {
        return LockRequest.of("a").waitTime(Duration.ofSeconds(1));
    }

    @Test
    @DisplayName("a name with a control character, or a lease time that etcd cannot keep")
    void rejectsAnInvalidNameOrLeaseTime() {
        assertRefused(fixture.otherBackend(), () -> LockRequest.of("a\n"), IllegalArgumentException.class, "control");
        assertRefused(
                fixture.otherBackend(),
                () -> request().leaseTime(Duration.ofMillis(500)),
                IllegalArgumentException.class,
                "between 1s and");
    }

    @Test
    @DisplayName("a foreign key")
    void rejectsAForeignKey() {
        fixture.put("lock/a\u0000mine", "mine", 0);
        assertRefused(fixture.otherBackend(), () -> request().waitTime(PATIENCE), LockBackendException.class, "'a'");
        fixture.delete("lock/a\u0000mine");
    }

    @Test
    @DisplayName("credentials for a server without users")
    void rejectsCredentialsIfAuthenticationIsOff() {
        assertRefused(
                fixture.otherBackend().credentials("locks", "secret"),
                EtcdBadInputTest::request,
                LockBackendException.class,
                "'a'");
    }

    @Test
    @DisplayName("an unreachable server")
    void reportsAnUnreachableServer() {
        assertRefused(
                EtcdLockBackend.create("http://127.0.0.1:1"), EtcdBadInputTest::request, LockException.class, "'a'");
    }
}
