package io.reactivelock.mysql;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.mysql.MySqlFixture.CHECK;
import static io.reactivelock.mysql.MySqlFixture.LEASE;
import static io.reactivelock.mysql.MySqlFixture.command;
import static io.reactivelock.mysql.MySqlFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.MovedEndpointContract;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.TcpProxy;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Servers that restart, become read-only, or give way to another one. */
@Tag("nightly")
class MySqlFailoverTest implements MovedEndpointContract {
    @RegisterExtension
    static final MySqlExtension MYSQL = MySqlExtension.ofOnesOwn();

    @Test
    @DisplayName("H19, G10: a read-only server grants, renews and releases nothing, even for a user with the "
            + "right to write there")
    void refusesAReplica() {
        try (MySqlServer server = MySqlServer.start();
                MySqlFixture fixture = new MySqlFixture(server)) {
            Holder holder = holder();
            Holder gone = holder();
            MySqlLockBackend root = fixture.backendOn(server.rootIn(fixture.database));
            for (MySqlLockBackend backend : List.of(root, fixture.backend)) {
                get(backend.tryAcquire(command("known", gone)));
                get(backend.release("known", gone));
            }
            fixture.tryAcquire("held", holder);
            // A listener without a waiter sends nothing, so it would not notice the change.
            get(root.enqueue(command("held", holder()), CHECK));
            String rows = "SELECT CONCAT_WS(' ', HEX(name), token, held_until) FROM reactive_lock ORDER BY name";
            List<String> before = fixture.database.execute(rows);

            StepVerifier.create(root.signals())
                    .expectNext(new WaitSignal.Recheck())
                    .then(() -> server.root().execute("SET GLOBAL read_only = ON"))
                    .expectErrorSatisfies(e -> assertThat(e).hasMessageContaining("read-only"))
                    .verify(PATIENCE);
            for (MySqlLockBackend backend : List.of(root, fixture.backend)) {
                assertFails(backend.tryAcquire(command("new", holder())), Kind.TRANSIENT, "read-only");
                assertFails(backend.tryAcquire(command("known", holder())), Kind.TRANSIENT, "read-only");
                assertFails(backend.renew(List.of(renewal("held", holder))), Kind.TRANSIENT, "read-only");
                assertFails(backend.renew(List.of(renewal("unknown here", holder))), Kind.TRANSIENT, "read-only");
                assertFails(backend.release("held", holder), Kind.TRANSIENT, "read-only");
                assertFails(backend.clean(Duration.ofDays(1)), Kind.TRANSIENT, "read-only");
            }

            assertThat(fixture.database.execute(rows)).isEqualTo(before);
        }
    }

    @Test
    @DisplayName("F6: a restart keeps the leases, and a waiter gets the lock afterwards")
    void survivesARestart() {
        try (MySqlServer server = MySqlServer.start();
                MySqlFixture fixture = new MySqlFixture(server)) {
            Holder holder = holder();
            long token = token(fixture.tryAcquire("a", holder));
            LockClient client = LockClient.create(fixture.otherBackend());
            CompletableFuture<Lease> waiter =
                    client.acquire(LockRequest.of("a").waitTime(LEASE)).toFuture();
            waitUntil(
                    "the waiter is queued",
                    () -> !fixture.query("SELECT place FROM reactive_lock_waiter")
                            .isEmpty());

            server.restart();
            fixture.execute();

            assertThat(get(untilAnswered(
                            fixture.backend.renew(List.of(renewal("a", holder))).single())))
                    .isInstanceOf(RenewalResult.Renewed.class);
            assertThat(get(untilAnswered(fixture.backend.release("a", holder)))).isTrue();
            assertThat(get(Mono.fromFuture(waiter)).token().value()).isGreaterThan(token);
            client.close().block(PATIENCE);
        }
    }

    @Override
    public Deployment deploy(OldServer old) {
        return new Servers(old);
    }

    /** A primary behind a gateway. A second server gets a copy of its locks, unless the first one stays writable. */
    private static final class Servers implements Deployment {
        private final MySqlServer primary = MySqlServer.start();
        private final MySqlFixture fixture = new MySqlFixture(primary);
        private final TcpProxy gateway = TcpProxy.to(primary.host(), primary.port());
        private final List<MySqlServer> successors = new ArrayList<>();
        private final OldServer old;

        Servers(OldServer old) {
            this.old = old;
        }

        @Override
        public InetSocketAddress first() {
            return new InetSocketAddress(gateway.host(), gateway.port());
        }

        @Override
        public LockBackend open(InetSocketAddress address) {
            MySqlDatabase endpoint = fixture.database.at(address.getHostString(), address.getPort());
            return MySqlLockBackend.create(fixture.pool(fixture.factory(endpoint), 2));
        }

        @Override
        public InetSocketAddress failOver() {
            if (old == OldServer.STAYS_UP) {
                return new InetSocketAddress(primary.host(), primary.port());
            }
            MySqlServer next = MySqlServer.start();
            successors.add(next);
            MySqlDatabase copy = fixture.database.at(next.host(), next.port());
            next.root()
                    .execute(
                            "CREATE DATABASE " + copy.name(),
                            "CREATE USER " + copy.username() + " IDENTIFIED BY '" + copy.password() + "'",
                            "GRANT ALL ON " + copy.name() + ".* TO " + copy.username());
            copy.execute();
            fixture.backendOn(copy).createSchema().block(PATIENCE);
            primary.root().execute("SET GLOBAL read_only = ON");
            fixture.database
                    .execute("SELECT CONCAT('0x', HEX(name), ', ', token, ', 0x', HEX(holder), ', ', held_until)"
                            + " FROM reactive_lock")
                    .forEach(row -> copy.execute(
                            "INSERT INTO reactive_lock (name, token, holder, held_until) VALUES (" + row + ")"));
            return new InetSocketAddress(next.host(), next.port());
        }

        @Override
        public void close() {
            try (primary;
                    gateway) {
                fixture.close();
            } finally {
                successors.forEach(MySqlServer::close);
            }
        }
    }
}
