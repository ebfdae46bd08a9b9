package io.reactivelock.postgresql;

import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.BackendChecks.cancelAndLeave;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.postgresql.PostgresFixture.command;
import static io.reactivelock.postgresql.PostgresFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.PoolMetrics;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.NetworkFaultContract;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;
import reactor.test.StepVerifier;

/** Tests network faults on a backend behind a proxy. The fixture's own connections bypass the proxy. */
@Tag("long")
class PostgresFaultTest implements NetworkFaultContract {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private PostgresFixture fixture;
    private TcpProxy proxy;
    private ConnectionPool pool;
    private PostgresLockBackend backend;

    @BeforeEach
    void open() {
        fixture = new PostgresFixture(POSTGRES.server());
        proxy = TcpProxy.to(POSTGRES.server().host(), POSTGRES.server().port());
        pool = PostgresFixture.pool(fixture.factory(proxy.host(), proxy.port(), Map.of()), 4);
        backend = PostgresLockBackend.create(pool).replyTimeout(PATIENCE);
        backend.connect().block(PATIENCE);
    }

    @AfterEach
    void close() {
        proxy.heal();
        backend.close().block(PATIENCE);
        waitUntil(
                "all connections are back in the pool",
                () -> pool.getMetrics().orElseThrow().acquiredSize() == 0);
        pool.close().block(PATIENCE);
        proxy.close();
        fixture.close();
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
    public LockBackend direct() {
        return fixture.backend;
    }

    /** Small enough to cut inside each part of each message. */
    @Override
    public int bytesBetweenCuts() {
        return 11;
    }

    @Test
    @DisplayName("G14: a server that pauses costs only the connection whose call has timed out")
    void aPauseSparesTheIdleConnections() {
        Flux.range(0, 4)
                .concatMap(each -> pool.create())
                .collectList()
                .flatMapMany(Flux::fromIterable)
                .concatMap(lent -> lent.close())
                .blockLast(PATIENCE);
        proxy.holdReplies();

        StepVerifier.create(backend.replyTimeout(Duration.ofSeconds(1)).tryAcquire(command("a", holder())))
                .expectError(LockBackendException.class)
                .verify(PATIENCE);

        waitUntil(
                "the silent connection is back in the pool",
                () -> pool.getMetrics().orElseThrow().acquiredSize() == 0);
        assertThat(pool.getMetrics().orElseThrow().idleSize()).isGreaterThanOrEqualTo(3);
    }

    @Test
    @DisplayName("A1: a grant with a lost reply has an unknown outcome, and expires after its lease time")
    void lostGrantExpires() {
        PostgresLockBackend impatient = backend.replyTimeout(Duration.ofMillis(500));
        proxy.swallowReplies();

        StepVerifier.create(impatient.tryAcquire(new AcquireCommand("a", holder(), Duration.ofSeconds(1), 0, 1)))
                .expectErrorSatisfies(
                        e -> assertThat(((LockBackendException) e).kind()).isEqualTo(Kind.UNKNOWN))
                .verify(PATIENCE);

        waitUntil(
                "the lock was granted",
                () -> !fixture.query("SELECT token FROM reactive_lock WHERE name = 'a'")
                        .isEmpty());
        waitUntil("the lock is free", () -> isFree("a"));
    }

    @Test
    @DisplayName("A3, G2, G7: attempts that are cancelled at any moment leave no lock once they are compensated")
    void aCancelAtAnyMomentLeavesNoLock() {
        cancelAndLeave(backend, Duration.ofSeconds(1), () -> {
            PoolMetrics metrics = pool.getMetrics().orElseThrow();
            return metrics.pendingAcquireSize() == 0 && metrics.idleSize() == metrics.allocatedSize();
        });

        assertThat(fixture.query(
                        "SELECT count(*) FROM reactive_lock WHERE name LIKE 'n%' AND held_until > clock_timestamp()"))
                .isEqualTo("0");
        assertThat(fixture.query("SELECT count(*) FROM reactive_lock_waiter")).isEqualTo("0");
        assertThat(fixture.query("SELECT count(*) > 10 FROM reactive_lock")).isEqualTo("true");
    }

    @Test
    @DisplayName("B6, G9: a server that accepts a connection and stays silent fails only that renewal")
    void renewsAgainAfterASilentConnect() {
        PostgresLockBackend impatient = PostgresLockBackend.create(
                        pool, fixture.factory(proxy.host(), proxy.port(), Map.of()))
                .replyTimeout(Duration.ofSeconds(2));
        Holder holder = holder();
        fixture.tryAcquire("a", holder);
        proxy.swallowReplies();
        StepVerifier.create(impatient.renew(List.of(renewal("a", holder))))
                .expectError(LockBackendException.class)
                .verify(PATIENCE);
        proxy.heal();

        assertThat(get(untilAnswered(
                        impatient.renew(List.of(renewal("a", holder))).next())))
                .isInstanceOf(RenewalResult.Renewed.class);
        impatient.close().block(PATIENCE);
    }

    @Test
    @DisplayName("F6: signals fail when their connection ends, and a new subscription starts with a recheck")
    void signalsFailOnACutAndRestartWithARecheck() {
        for (Cut cut : Cut.values()) {
            StepVerifier.create(backend.signals())
                    .expectNext(new WaitSignal.Recheck())
                    .then(() -> proxy.cut(cut))
                    .expectError(LockBackendException.class)
                    .verify(PATIENCE);
        }
        assertThat(get(untilAnswered(backend.signals().next()))).isEqualTo(new WaitSignal.Recheck());
    }

    private boolean isFree(String name) {
        return fixture.query("SELECT held_until <= clock_timestamp() FROM reactive_lock WHERE name = '" + name + "'")
                .equals("true");
    }
}
