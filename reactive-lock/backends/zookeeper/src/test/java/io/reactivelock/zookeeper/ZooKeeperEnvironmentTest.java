package io.reactivelock.zookeeper;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.zookeeper.ZooKeeperFixture.CHECK;
import static io.reactivelock.zookeeper.ZooKeeperFixture.command;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.reactivelock.ChangesJvm;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests chroots, permissions, TLS, and a server that deletes empty containers. */
@Tag("nightly")
@ChangesJvm("sets a system property of the server")
class ZooKeeperEnvironmentTest {
    private static final String CONTAINER_CHECK_INTERVAL = "znode.container.checkIntervalMs";

    private static ZooKeeperEnsemble server;
    private static ZooKeeperFixture fixture;

    @BeforeAll
    static void open() {
        System.setProperty(CONTAINER_CHECK_INTERVAL, "100");
        server = ZooKeeperEnsemble.start(1);
        fixture = new ZooKeeperFixture(server);
    }

    @AfterAll
    static void close() {
        fixture.close();
        server.close();
    }

    private static ZooKeeperLockBackend backend(String credentials) {
        return ZooKeeperLockBackend.create((timeout, watcher) -> {
                    ZooKeeper handle = new ZooKeeper(server.connectString(), timeout, watcher);
                    handle.addAuthInfo("digest", credentials.getBytes(UTF_8));
                    return handle;
                })
                .acl(ZooDefs.Ids.CREATOR_ALL_ACL);
    }

    @Test
    @DisplayName("The container of a released lock is deleted, unless it stores a raised token")
    void keepsOnlyContainersWithARaisedToken() {
        ZooKeeperLockBackend backend = ZooKeeperLockBackend.create(server.connectString());
        Holder first = holder();
        Holder raising = holder();
        long token = token(get(backend.enqueue(command("once", first), CHECK)));
        get(backend.enqueue(new AcquireCommand("raised", raising, ZooKeeperFixture.LEASE, 1L << 60, 1), CHECK));
        assertThat(get(backend.release("once", first))).isTrue();
        assertThat(get(backend.release("raised", raising))).isTrue();

        waitUntil("the container is gone", () -> !locks().contains("once"));

        assertThat(locks()).contains("raised");
        assertThat(token(get(backend.tryAcquire(command("raised", holder()))))).isEqualTo((1L << 60) + 2);
        assertThat(token(get(backend.tryAcquire(command("once", holder()))))).isGreaterThan(token);
        backend.close().block(PATIENCE);
    }

    @Test
    @DisplayName("I1: new notes delete the expired notes of other locks")
    void deletesExpiredNotesOfOtherLocks() {
        ZooKeeperLockBackend backend = ZooKeeperLockBackend.create(server.connectString());
        LockNotes notes = backend.notes().orElseThrow();
        String container = NotePath.of("first").container();
        Iterator<String> names = Stream.iterate(0, i -> i + 1)
                .map(i -> "note" + i)
                .filter(name -> NotePath.of(name).container().equals(container))
                .iterator();
        List<String> lasting = Stream.generate(names::next).limit(10).toList();
        lasting.forEach(name -> get(notes.write(name, 1, "run", Duration.ofDays(30))));

        for (int i = 0; i < 200; i++) {
            get(notes.write(names.next(), 1, "run", Duration.ofMillis(1)));
        }

        assertThat(fixture.nodesIn(container)).hasSizeLessThan(100).containsAll(lasting);
        backend.close().block(PATIENCE);
    }

    private static List<String> locks() {
        return ZooKeeperFixture.call(() -> fixture.admin.getChildren(LockQueue.ROOT, false));
    }

    @Test
    @DisplayName("Each chroot has its own locks, and a missing chroot is a permanent error")
    void separatesChrootsAndReportsAMissingChroot() {
        fixture.create("/shop", "", CreateMode.PERSISTENT);
        ZooKeeperLockBackend shop = ZooKeeperLockBackend.create(server.connectString() + "/shop");
        ZooKeeperLockBackend outside = ZooKeeperLockBackend.create(server.connectString());
        ZooKeeperLockBackend nowhere = ZooKeeperLockBackend.create(server.connectString() + "/nowhere");

        assertThat(get(shop.tryAcquire(command("a", holder())))).isInstanceOf(Granted.class);
        assertThat(get(outside.tryAcquire(command("a", holder())))).isInstanceOf(Granted.class);
        assertPermanent(nowhere, "a", "chroot");

        List.of(shop, outside, nowhere).forEach(backend -> backend.close().block(PATIENCE));
    }

    @Test
    @DisplayName("A client with wrong credentials gets a permanent error for a protected lock")
    void rejectsAClientWithWrongCredentials() {
        ZooKeeperLockBackend shop = backend("shop:secret");
        ZooKeeperLockBackend wrong = backend("shop:guess");
        Holder holder = holder();
        get(shop.enqueue(command("guarded", holder), CHECK));

        assertPermanent(wrong, "guarded", "permission");

        assertThat(get(shop.release("guarded", holder))).isTrue();
        List.of(shop, wrong).forEach(backend -> backend.close().block(PATIENCE));
    }

    @Test
    @DisplayName("A lock is acquired over TLS, with a handle from the application")
    void acquiresALockOverTls() throws Exception {
        X509Bundle certificate = new CertificateBuilder()
                .subject("CN=localhost")
                .addSanDnsName("localhost")
                .addSanIpAddress("127.0.0.1")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        ZKClientConfig tls = new ZKClientConfig();
        tls.setProperty(ZKClientConfig.SECURE_CLIENT, "true");
        tls.setProperty(ZKClientConfig.ZOOKEEPER_CLIENT_CNXN_SOCKET, "org.apache.zookeeper.ClientCnxnSocketNetty");
        tls.setProperty(
                "zookeeper.ssl.trustStore.location",
                certificate.toTempCertChainPem().getPath());
        tls.setProperty("zookeeper.ssl.trustStore.type", "PEM");
        try (TlsEnd end = new TlsEnd(certificate, server.members().get(0))) {
            ZooKeeperLockBackend backend = ZooKeeperLockBackend.create(
                    (timeout, watcher) -> new ZooKeeper(end.address(), timeout, watcher, tls));

            assertThat(get(backend.enqueue(command("secret", holder()), CHECK))).isInstanceOf(Granted.class);

            backend.close().block(PATIENCE);
        }
    }

    private static void assertPermanent(ZooKeeperLockBackend backend, String name, String reason) {
        for (var attempt :
                List.of(backend.tryAcquire(command(name, holder())), backend.enqueue(command(name, holder()), CHECK))) {
            assertThatThrownBy(() -> get(attempt))
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.kind()).isEqualTo(Kind.PERMANENT))
                    .hasMessageContaining(reason);
        }
    }
}
