package io.reactivelock.mongodb;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.mongodb.MongoFixture.LEASE;
import static io.reactivelock.mongodb.MongoFixture.command;
import static io.reactivelock.mongodb.MongoFixture.name;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ConnectionString;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.record.RecordFaultContract;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testkit.LockStorm;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;

/** Tests network faults on a backend behind a proxy. The fixture's own connections bypass the proxy. */
@Tag("nightly")
class MongoFaultTest implements RecordFaultContract {
    /** Cuts inside each message but not at every byte, because the driver waits half a second after each cut. */
    private static final int STEP = 251;

    /** Only for calls that must time out. */
    private static final Duration SHORT = Duration.ofMillis(500);

    private MongoFixture fixture;
    private TcpProxy proxy;
    private MongoLockBackend backend;

    @BeforeEach
    void open() {
        fixture = new MongoFixture();
        String[] address = new ConnectionString(fixture.server.connectionString())
                .getHosts()
                .get(0)
                .split(":", -1);
        proxy = TcpProxy.to(address[0], Integer.parseInt(address[1]));
        backend = connect(PATIENCE, PATIENCE);
        acquireOnce();
    }

    @Override
    public TcpProxy proxy() {
        return proxy;
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public Cancellations cancellations() {
        return new Cancellations(300, 32, Duration.ofMillis(4), true);
    }

    @Override
    public LockBackend direct() {
        return fixture.backend;
    }

    /** Connections do not age, because a fault that is meant for a call would hit the login of their replacement. */
    private MongoLockBackend connect(Duration replyTimeout, Duration selectionTimeout) {
        return MongoLockBackend.create("mongodb://" + proxy.host() + ":" + proxy.port()
                + "/?directConnection=true&heartbeatFrequencyMS=500&maxLifeTimeMS=0"
                + "&connectTimeoutMS=" + PATIENCE.toMillis()
                + "&socketTimeoutMS=" + replyTimeout.toMillis()
                + "&serverSelectionTimeoutMS=" + selectionTimeout.toMillis());
    }

    @Test
    @Tag("long")
    @Timeout(3_600)
    @DisplayName("B1, D1: despite network faults, no two clients hold a lock at once, and tokens rise")
    void excludesInAStorm() {
        // Half of the clients time out within a fault. The others get their grants also on a slow machine.
        AtomicInteger clients = new AtomicInteger();
        new LockStorm(Duration.ofSeconds(2), Duration.ofMillis(10))
                .expectExclusion(
                        () -> clients.getAndIncrement() % 2 == 0 ? connect(SHORT, SHORT) : connect(PATIENCE, PATIENCE),
                        proxy::disturb);
    }

    @AfterEach
    void close() {
        proxy.heal();
        backend.close().block(PATIENCE);
        proxy.close();
        fixture.close();
    }

    private Document stored(String name) {
        return Objects.requireNonNull(fixture.stored(name));
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("A2, H6: an acquire that is cut anywhere in its request or reply yields one grant and one token")
    void grantsOnceAfterACutAnywhere(Cut cut) {
        long requests = proxy.requestBytes();
        long replies = proxy.replyBytes();
        acquireOnce();
        long request = proxy.requestBytes() - requests;
        long reply = proxy.replyBytes() - replies;

        for (long n = 1; n <= request; n += STEP) {
            proxy.cutAfterRequestBytes(n, cut);
            acquireOnce();
        }
        for (long n = 1; n <= reply; n += STEP) {
            proxy.cutAfterReplyBytes(n, cut);
            acquireOnce();
        }
    }

    private void acquireOnce() {
        String name = name();
        Holder holder = holder();
        assertThat(token(get(untilAnswered(backend.tryAcquire(command(name, holder))))))
                .isEqualTo(1);
        proxy.heal();

        assertThat(stored(name)).containsEntry("token", 1L).containsEntry("holder", holder.toString());
        assertThat(get(untilAnswered(backend.release(name, holder)))).isTrue();
        assertThat(stored(name)).containsEntry("holder", null);
    }

    @Test
    @DisplayName("B6: renewals that are cut anywhere report the correct result for every lease")
    void renewsCorrectlyAfterACutAnywhere() {
        String name = name();
        Holder own = holder();
        Holder lost = holder();
        get(untilAnswered(backend.tryAcquire(command(name, own))));
        Mono<List<RenewalResult>> renewal =
                untilAnswered(backend.renew(List.of(new Renewal(name, own, LEASE), new Renewal(name, lost, LEASE)))
                        .collectList());
        long before = proxy.replyBytes();
        get(renewal);
        long length = proxy.replyBytes() - before;

        for (long n = 1; n <= length; n += STEP) {
            proxy.cutAfterReplyBytes(n, Cut.RESET);
            assertThat(get(renewal))
                    .containsExactlyInAnyOrder(new RenewalResult.Renewed(own, LEASE), new RenewalResult.Lost(lost));
            proxy.heal();
        }
    }

    @Test
    @DisplayName("A4: a call without a reply ends with an unknown outcome")
    void reportsAMissingReplyAsUnknown() {
        // The driver's monitor is patient, so the server stays selected.
        MongoLockBackend impatient = connect(SHORT, PATIENCE);
        get(untilAnswered(impatient.ping().thenReturn(true)));
        proxy.swallowReplies();

        assertFails(impatient.tryAcquire(command(name(), holder())), Kind.UNKNOWN);

        impatient.close().block(PATIENCE);
    }

    @Test
    @DisplayName("A4: a call to an unreachable server ends with a transient error")
    void reportsAnUnreachableServerAsTransient() {
        proxy.refuse();
        MongoLockBackend impatient = connect(PATIENCE, SHORT);

        assertFails(impatient.tryAcquire(command(name(), holder())), Kind.TRANSIENT);

        impatient.close().block(PATIENCE);
    }
}
