package io.reactivelock.etcd;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.etcd.EtcdFixture.CHECK;
import static io.reactivelock.etcd.EtcdFixture.LEASE;
import static io.reactivelock.etcd.EtcdFixture.command;
import static io.reactivelock.etcd.EtcdFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.AuthDisableRequest;
import io.etcd.jetcd.api.AuthEnableRequest;
import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.AuthRoleAddRequest;
import io.etcd.jetcd.api.AuthRoleGrantPermissionRequest;
import io.etcd.jetcd.api.AuthUserAddRequest;
import io.etcd.jetcd.api.AuthUserGrantRoleRequest;
import io.etcd.jetcd.api.Permission;
import io.grpc.CallCredentials;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusRuntimeException;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.EtcdExtension;
import io.reactivelock.testservers.EtcdServer;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Servers that are full, have users, or speak TLS. */
@Tag("nightly")
class EtcdServerLimitsTest {
    @RegisterExtension
    static final EtcdExtension ETCD = EtcdExtension.ofOnesOwn();

    @Test
    @DisplayName("A7: a full server grants no lock, but still renews and releases leases")
    void aFullServerStillRenewsAndReleases() {
        try (EtcdServer server = EtcdServer.start("--quota-backend-bytes=1000000");
                EtcdFixture fixture = new EtcdFixture(server)) {
            Holder holder = holder();
            get(fixture.backend.tryAcquire(command("a", holder)));
            waitUntil("the server is full", () -> refuses(fixture));

            assertFails(fixture.backend.tryAcquire(command("b", holder())), Kind.UNKNOWN);
            assertThat(get(fixture.backend.renew(List.of(renewal("a", holder))).single()))
                    .isEqualTo(new RenewalResult.Renewed(holder, LEASE));
            assertThat(get(fixture.backend.release("a", holder))).isTrue();
        }
    }

    @Test
    @DisplayName("A user needs rights only on the key prefix; an outdated login token is replaced, and a wrong"
            + " password is reported")
    void logsInWithRightsOnlyOnItsPrefix() {
        try (EtcdServer server = EtcdServer.start("--bcrypt-cost=4");
                EtcdFixture fixture = new EtcdFixture(server)) {
            ManagedChannel channel = ManagedChannelBuilder.forAddress(server.host(), server.port())
                    .usePlaintext()
                    .build();
            AuthGrpc.AuthBlockingStub admin = AuthGrpc.newBlockingStub(channel);
            addUser(admin, "root", "lock/");
            addUser(admin, "locks", "lock/");
            admin.authEnable(AuthEnableRequest.getDefaultInstance());
            EtcdLockBackend backend = fixture.backend.credentials("locks", "secret");

            assertWorks(backend);
            CallCredentials root =
                    new EtcdCredentials(new EtcdMembers(List.of(channel), PATIENCE, null), "root", "secret");
            admin.withCallCredentials(root).authDisable(AuthDisableRequest.getDefaultInstance());
            admin.authEnable(AuthEnableRequest.getDefaultInstance());
            assertWorks(backend);

            assertFails(fixture.backend.ping(), Kind.PERMANENT);
            assertFails(fixture.backend.credentials("locks", "wrong").ping(), Kind.PERMANENT);
            assertFails(backend.keyPrefix("other/").tryAcquire(command("a", holder())), Kind.PERMANENT);
            channel.shutdownNow();
        }
    }

    private static boolean refuses(EtcdFixture fixture) {
        try {
            fixture.put("other/" + holder(), "x".repeat(300_000), 0);
            return false;
        } catch (StatusRuntimeException full) {
            return true;
        }
    }

    static void addUser(AuthGrpc.AuthBlockingStub admin, String name, String prefix) {
        admin.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
        admin.roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                .setName(name)
                .setPerm(Permission.newBuilder()
                        .setPermType(Permission.Type.READWRITE)
                        .setKey(ByteString.copyFromUtf8(prefix))
                        .setRangeEnd(ByteString.copyFromUtf8("lock0")))
                .build());
        admin.userAdd(AuthUserAddRequest.newBuilder()
                .setName(name)
                .setPassword("secret")
                .build());
        admin.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser(name)
                .setRole(name)
                .build());
    }

    @Test
    @DisplayName("TLS works with a certificate that the channel trusts, and fails without that trust")
    void connectsOverTlsOnlyWithATrustedCertificate() throws Exception {
        X509Bundle bundle = new CertificateBuilder()
                .subject("CN=localhost")
                .addSanIpAddress("127.0.0.1")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        try (EtcdServer server = EtcdServer.start(
                "--cert-file=" + bundle.toTempCertChainPem(), "--key-file=" + bundle.toTempPrivateKeyPem())) {
            ManagedChannel channel = io.grpc.Grpc.newChannelBuilderForAddress(
                            server.host(),
                            server.port(),
                            io.grpc.TlsChannelCredentials.newBuilder()
                                    .trustManager(bundle.toTempCertChainPem())
                                    .build())
                    .build();
            EtcdLockBackend backend = EtcdLockBackend.create(List.of(channel)).replyTimeout(PATIENCE);
            assertWorks(backend);
            get(backend.close().thenReturn(true));
            channel.shutdownNow();

            EtcdLockBackend distrustful = EtcdLockBackend.create(server.uri());
            assertFails(distrustful.ping(), Kind.UNKNOWN);
            get(distrustful.close().thenReturn(true));
        }
    }

    private static void assertWorks(EtcdLockBackend backend) {
        Holder holder = holder();
        Holder waiter = holder();
        get(backend.signals().next());
        assertThat(get(backend.enqueue(command("a", holder), CHECK))).isInstanceOf(Granted.class);
        assertThat(get(backend.enqueue(command("a", waiter), CHECK))).isInstanceOf(Queued.class);
        assertThat(get(backend.renew(List.of(renewal("a", holder))).single()))
                .isEqualTo(new RenewalResult.Renewed(holder, LEASE));
        get(backend.leave("a", waiter).thenReturn(true));
        assertThat(get(backend.release("a", holder))).isTrue();
    }
}
