package io.reactivelock.dynamodb;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.dynamodb.DynamoFixture.TABLE;
import static io.reactivelock.dynamodb.DynamoFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.record.RecordFaultContract;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.LockStorm;
import io.reactivelock.testservers.OptionalServer;
import io.reactivelock.testservers.OptionalServerExtension;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/** Tests network faults on a client behind a proxy. */
@Tag("nightly")
class DynamoFaultTest implements RecordFaultContract {
    @RegisterExtension
    static final OptionalServerExtension DYNAMODB = new OptionalServerExtension(OptionalServer.DYNAMODB);

    private static DynamoDbAsyncClient directClient;
    private static DynamoDbAsyncClient client;
    private static DynamoLockBackend direct;
    private static DynamoLockBackend backend;
    private static TcpProxy proxy;

    @BeforeAll
    static void open() {
        URI endpoint = URI.create(OptionalServer.DYNAMODB.address());
        directClient = DynamoFixture.client();
        direct = DynamoLockBackend.create(directClient, TABLE);
        proxy = TcpProxy.to(endpoint.getHost(), endpoint.getPort());
        client =
                DynamoFixture.client(URI.create("http://" + proxy.host() + ":" + proxy.port()), Duration.ofMillis(500));
        backend = DynamoLockBackend.create(client, TABLE);
        get(untilAnswered(backend.tryAcquire(command(holder().toString(), holder()))));
    }

    @AfterAll
    static void close() {
        proxy.heal();
        client.close();
        proxy.close();
        directClient.close();
    }

    @Override
    public TcpProxy proxy() {
        return proxy;
    }

    @Override
    public LockBackend backend() {
        return DynamoLockBackend.create(client, TABLE);
    }

    @Override
    public Cancellations cancellations() {
        return new Cancellations(100, 16, Duration.ofMillis(16), true);
    }

    @Override
    public LockBackend direct() {
        return direct;
    }

    @Test
    @Tag("long")
    @Timeout(3_600)
    @DisplayName("B1, D1: despite network faults, no two clients hold a lock at once, and tokens rise")
    void excludesInAStorm() {
        // Half of the clients time out within a fault. The others get their grants also on a slow machine.
        AtomicInteger clients = new AtomicInteger();
        try (DynamoDbAsyncClient patient =
                DynamoFixture.client(URI.create("http://" + proxy.host() + ":" + proxy.port()), PATIENCE)) {
            new LockStorm(Duration.ofSeconds(2), Duration.ofMillis(10))
                    .expectExclusion(
                            () -> DynamoLockBackend.create(
                                    clients.getAndIncrement() % 2 == 0 ? client : patient, TABLE),
                            proxy::disturb);
        }
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("A2, H6: an acquire that the SDK resends after a lost reply yields one grant and one token")
    void grantsOnceAfterALostReply(Cut cut) {
        String name = holder().toString();
        Holder holder = holder();
        long before = proxy.replyBytes();
        get(untilAnswered(backend.ping().thenReturn(true)));
        long reply = proxy.replyBytes() - before;
        for (int part = 1; part <= 4; part++) {
            // passes the read's reply and a part of the write's reply
            proxy.cutAfterReplyBytes(reply + reply * part / 5, cut);
            assertThat(token(get(untilAnswered(backend.tryAcquire(command(name + part, holder))))))
                    .isEqualTo(1);
            proxy.heal();
            assertThat(get(untilAnswered(backend.release(name + part, holder)))).isTrue();
            assertThat(token(get(direct.tryAcquire(command(name + part, holder())))))
                    .isEqualTo(2);
        }
    }

    @Test
    @DisplayName("A4: a missing reply is an unknown outcome, and a missing table is a permanent failure")
    void classifiesAMissingReplyAndAMissingTable() {
        proxy.swallowReplies();
        assertFails(backend.tryAcquire(command("silent", holder())), Kind.UNKNOWN);
        proxy.heal();
        proxy.cut(Cut.RESET);
        assertFails(
                DynamoLockBackend.create(directClient, "no-table").tryAcquire(command("a", holder())), Kind.PERMANENT);
    }
}
