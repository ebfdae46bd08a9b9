package io.reactivelock.etcd;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.etcd.EtcdFixture.command;
import static io.reactivelock.etcd.EtcdFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.AuthDisableRequest;
import io.etcd.jetcd.api.AuthEnableRequest;
import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.AuthRoleAddRequest;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.EtcdExtension;
import io.reactivelock.testservers.EtcdServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A login becomes invalid while leases and watches depend on it. */
@Tag("full")
class EtcdLoginTest {
    @RegisterExtension
    static final EtcdExtension ETCD = EtcdExtension.ofOnesOwn();

    @TempDir
    Path directory;

    private EtcdServer server;
    private ManagedChannel channel;
    private EtcdMembers anonymous;
    private EtcdLockBackend backend;

    private void start(String tokens) {
        server = EtcdServer.start("--bcrypt-cost=4", "--auth-token=" + tokens);
        channel = ManagedChannelBuilder.forAddress(server.host(), server.port())
                .usePlaintext()
                .build();
        anonymous = new EtcdMembers(List.of(channel), PATIENCE, null);
        backend =
                EtcdLockBackend.create(List.of(channel)).replyTimeout(PATIENCE).credentials("locks", "secret");
        AuthGrpc.AuthBlockingStub admin = AuthGrpc.newBlockingStub(channel);
        EtcdServerLimitsTest.addUser(admin, "root", "lock/");
        EtcdServerLimitsTest.addUser(admin, "locks", "lock/");
        admin.authEnable(AuthEnableRequest.getDefaultInstance());
    }

    private void startWithJwt() throws IOException {
        start("jwt,sign-method=HS256,priv-key=" + Files.writeString(directory.resolve("key"), "a key for this test"));
    }

    @AfterEach
    void stop() {
        backend.close().block(PATIENCE);
        channel.shutdownNow();
        server.close();
    }

    @Test
    @DisplayName("A lease is renewed after an administrator's change has outdated its JWT")
    void renewsAfterAChange() throws IOException {
        startWithJwt();
        Holder holder = holder();
        get(backend.tryAcquire(new AcquireCommand("a", holder, PATIENCE, 0, 1)));

        addRole();

        assertThat(get(backend.renew(List.of(renewal("a", holder))).single()))
                .isInstanceOf(RenewalResult.Renewed.class);
    }

    @Test
    @DisplayName("F6: a watch that is refused for an outdated JWT is created again")
    void watchesAfterAChange() throws IOException {
        startWithJwt();
        assertWatchesSurvive(this::addRole);
    }

    @Test
    @DisplayName("F6: a watch that is refused for a forgotten simple token is created again")
    void watchesAfterTheTokenEnded() {
        start("simple");
        assertWatchesSurvive(() -> {
            root().authDisable(AuthDisableRequest.getDefaultInstance());
            AuthGrpc.newBlockingStub(channel).authEnable(AuthEnableRequest.getDefaultInstance());
        });
    }

    private void assertWatchesSurvive(Runnable endLogin) {
        KeyWatches watches = new KeyWatches(anonymous.as("locks", "secret"));
        try {
            awaitDeletion(watches, "a");
            endLogin.run();
            awaitDeletion(watches, "b");
        } finally {
            watches.close();
        }
    }

    private void awaitDeletion(KeyWatches watches, String name) {
        Holder holder = holder();
        long revision = token(get(backend.tryAcquire(command(name, holder))));
        AtomicInteger deletions = new AtomicInteger();
        watches.watch(
                ByteString.copyFromUtf8("lock/" + name),
                ByteString.copyFromUtf8("lock/" + name + "~"),
                revision,
                deleted -> deletions.incrementAndGet());
        get(backend.release(name, holder));
        waitUntil("the deletion of " + name, () -> deletions.get() > 0);
    }

    private void addRole() {
        root().roleAdd(AuthRoleAddRequest.newBuilder().setName("another").build());
    }

    private AuthGrpc.AuthBlockingStub root() {
        return AuthGrpc.newBlockingStub(channel).withCallCredentials(new EtcdCredentials(anonymous, "root", "secret"));
    }
}
