package io.reactivelock.mysql;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.BackendChecks.cancelAndLeave;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.mysql.MySqlFixture.CHECK;
import static io.reactivelock.mysql.MySqlFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.PoolMetrics;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.NetworkFaultContract;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.test.StepVerifier;

/** Network faults, seen by a backend behind a proxy. The fixture's own connections are direct. */
@Tag("nightly")
class MySqlFaultTest implements NetworkFaultContract {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    private final MySqlFixture fixture = new MySqlFixture(MYSQL.server());
    private final TcpProxy proxy =
            TcpProxy.to(MYSQL.server().host(), MYSQL.server().port());
    private final ConnectionPool pool = fixture.pool(fixture.factory(fixture.database.through(proxy)), 4);
    private final MySqlLockBackend backend = fixture.own(MySqlLockBackend.create(pool));

    @BeforeEach
    void connect() {
        backend.connect().block(PATIENCE);
    }

    @AfterEach
    void close() {
        try (proxy;
                fixture) {
            proxy.heal();
            backend.close().block(PATIENCE);
            waitUntil(
                    "each connection is back",
                    () -> pool.getMetrics().orElseThrow().acquiredSize() == 0);
        }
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

    @Override
    public int bytesBetweenCuts() {
        return 11;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @DisplayName("A1, G10: a lost reply is an unknown outcome, and each driver's pool gets its place back")
    void reportsALostReplyAsUnknownAndReturnsTheConnection(boolean mariadbDriver) {
        MySqlDatabase far = fixture.database.through(proxy);
        ConnectionPool one =
                fixture.pool(ConnectionFactories.get(mariadbDriver ? far.r2dbcMariadbUrl() : far.r2dbcMysqlUrl()), 1);
        MySqlLockBackend patient = fixture.own(MySqlLockBackend.create(one));
        patient.ping().block(PATIENCE);
        proxy.connections().forEach(connection -> connection.swallowReplies());

        assertFails(
                patient.replyTimeout(Duration.ofSeconds(1)).tryAcquire(command("a", holder())),
                Kind.UNKNOWN,
                "no reply from MySQL within 1s");

        waitUntil(
                "the lock was granted",
                () -> !fixture.query("SELECT token FROM reactive_lock").isEmpty());
        assertThat(get(untilAnswered(patient.tryAcquire(command("a", holder())))))
                .isInstanceOf(Busy.class);
    }

    @Test
    @DisplayName("A3, G7: attempts that are cancelled at any moment break no connection, and leave no lock")
    void aCancelAtAnyMomentLeavesNoLock() {
        cancelAndLeave(backend, CHECK, () -> {
            PoolMetrics metrics = pool.getMetrics().orElseThrow();
            return metrics.pendingAcquireSize() == 0 && metrics.idleSize() == metrics.allocatedSize();
        });

        assertThat(fixture.query("SELECT COUNT(*) FROM reactive_lock WHERE held_until > " + MySqlValues.NOW))
                .isEqualTo("0");
        assertThat(fixture.query("SELECT COUNT(*) FROM reactive_lock_waiter")).isEqualTo("0");
        assertThat(fixture.query("SELECT COUNT(*) > 10 FROM reactive_lock")).isEqualTo("1");
    }

    @Test
    @DisplayName("F6: signals end with an error when their connection ends, and begin again with a recheck")
    void signalsFailOnACutAndRestartWithARecheck() {
        // A listener without a waiter sends nothing, so it would not notice the cut.
        get(fixture.backend.tryAcquire(command("awaited", holder())));
        get(backend.enqueue(command("awaited", holder()), CHECK));
        for (Cut cut : Cut.values()) {
            StepVerifier.create(backend.signals())
                    .expectNext(new WaitSignal.Recheck())
                    .then(() -> proxy.cut(cut))
                    .expectError(LockBackendException.class)
                    .verify(PATIENCE);
        }
        assertThat(get(untilAnswered(backend.signals().next()))).isEqualTo(new WaitSignal.Recheck());
    }
}
