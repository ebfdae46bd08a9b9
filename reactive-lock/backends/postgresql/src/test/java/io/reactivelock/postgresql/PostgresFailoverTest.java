package io.reactivelock.postgresql;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.postgresql.PostgresFixture.command;
import static io.reactivelock.postgresql.PostgresFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testkit.PermitLocks;
import io.reactivelock.testservers.PostgresCopy;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Checks leases on a standby that has taken over from the failed primary. */
@Tag("nightly")
class PostgresFailoverTest {
    private static final long HOUR = 3_600;

    private final PostgresServer primary =
            PostgresServer.start(Map.of("synchronous_standby_names", "standby", "synchronous_commit", "local"));
    private final TcpProxy proxy = TcpProxy.to(primary.host(), primary.port());
    private final PostgresFixture fixture = new PostgresFixture(primary);
    private final PostgresLockBackend backend =
            PostgresLockBackend.create(fixture.factory()).replyTimeout(PATIENCE);
    private final Holder first = holder();

    @AfterEach
    void stop() {
        proxy.close();
        primary.close();
    }

    @Test
    @DisplayName("a promoted synchronous standby keeps each lease, and an unconfirmed attempt is not granted")
    void aSynchronousStandbyKeepsEachLease() {
        try (PostgresCopy standby = following()) {
            fixture.execute("ALTER ROLE CURRENT_USER SET synchronous_commit = 'on'");
            awaitStandby("sync_state = 'sync'");
            long granted = token(get(backend.tryAcquire(command("a", first))));
            proxy.swallowReplies();
            StepVerifier.create(backend.tryAcquire(command("b", holder())))
                    .then(this::cancelWaitForStandby)
                    .expectErrorMatches(
                            e -> e instanceof LockBackendException failure && failure.kind() == Kind.UNKNOWN)
                    .verify(PATIENCE);

            PostgresLockBackend after = failOverTo(standby);

            assertThat(get(after.tryAcquire(command("a", holder())))).isInstanceOf(Busy.class);
            assertThat(get(after.renew(List.of(renewal("a", first))).next())).isInstanceOf(RenewalResult.Renewed.class);
            assertThat(token(get(after.tryAcquire(command("a", first))))).isEqualTo(granted);
            assertThat(token(get(after.tryAcquire(command("b", holder()))))).isPositive();
            after.close().block(PATIENCE);
        }
    }

    @Test
    @DisplayName("C14: a release without waiters does not wait for a standby, which then keeps the lock taken")
    void aFailoverCanUndoARelease() {
        try (PostgresCopy standby = following()) {
            fixture.execute("ALTER ROLE CURRENT_USER SET synchronous_commit = 'on'");
            awaitStandby("sync_state = 'sync'");
            token(get(backend.tryAcquire(command("a", first))));
            proxy.swallowReplies();
            assertThat(get(backend.release("a", first))).isTrue();
            StepVerifier.create(backend.tryAcquire(command("a", holder())))
                    .then(this::cancelWaitForStandby)
                    .expectErrorMatches(
                            e -> e instanceof LockBackendException failure && failure.kind() == Kind.UNKNOWN)
                    .verify(PATIENCE);

            PostgresLockBackend after = failOverTo(standby);

            assertThat(get(after.tryAcquire(command("a", holder())))).isInstanceOf(Busy.class);
            after.close().block(PATIENCE);
        }
    }

    @Test
    @DisplayName("a standby's clock lengthens a lease if it is behind and may end it if it is ahead; tokens "
            + "rise in both cases")
    void tokensRiseOnAStandbyWithAnotherClock() {
        try (PostgresCopy standby = following()) {
            fixture.execute("ALTER ROLE CURRENT_USER SET synchronous_commit = 'on'");
            awaitStandby("sync_state = 'sync'");
            long granted = token(get(backend.tryAcquire(command("a", first))));
            PostgresLockBackend after = failOverTo(standby);

            setClock(standby, -HOUR);
            assertThat(get(after.tryAcquire(command("a", holder())))).isInstanceOf(Busy.class);
            assertThat(get(after.release("a", first))).isTrue();
            Holder second = holder();
            long next = token(get(after.tryAcquire(command("a", second))));
            assertThat(next).isEqualTo(granted + micros(HOUR) + 1);

            setClock(standby, 2 * HOUR);
            assertThat(token(get(after.tryAcquire(command("a", holder()))))).isGreaterThan(next - micros(2 * HOUR));
            assertThat(get(after.renew(List.of(renewal("a", second))).next())).isInstanceOf(RenewalResult.Lost.class);
            after.close().block(PATIENCE);
        }
    }

    private void cancelWaitForStandby() {
        waitUntil(
                "a commit waits for the standby",
                () -> fixture.query("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
                        .equals("true"));
    }

    /** Simulates a step of the standby's clock by moving the stored times and tokens in the opposite direction. */
    private void setClock(PostgresCopy standby, long seconds) {
        Mono.usingWhen(
                        factory(standby).create(),
                        connection -> Mono.from(connection
                                        .createStatement("UPDATE reactive_lock SET held_until = held_until - " + seconds
                                                + " * interval '1 s', token = token - " + micros(seconds))
                                        .execute())
                                .flatMap(result -> Mono.from(result.getRowsUpdated())),
                        Connection::close)
                .block(PATIENCE);
    }

    private static long micros(long seconds) {
        return seconds * 1_000_000;
    }

    @Test
    @DisplayName("an asynchronous standby may grant a lock that is held, with a higher token, as consistency() says")
    void anAsynchronousStandbyMayGrantAHeldLock() {
        try (PostgresCopy standby = following()) {
            assertFailure(PostgresLockBackend.create(factory(standby)).replyTimeout(PATIENCE), "a", Kind.TRANSIENT);
            proxy.swallowReplies();
            long granted = token(get(backend.tryAcquire(command("a", first))));

            PostgresLockBackend after = failOverTo(standby);

            assertThat(token(get(after.tryAcquire(command("a", holder()))))).isGreaterThan(granted);
            assertThat(after.consistency()).isEqualTo(Consistency.FAILOVER_CAN_GRANT_TWICE);
        }
    }

    @Test
    @DisplayName("G10: every call that a standby rejects is transient, and its connection is closed")
    void standbyConnectionsAreClosed() {
        fixture.tryAcquire("a", first);
        try (PostgresCopy standby = PostgresCopy.standby(primary);
                TcpProxy endpoint = TcpProxy.to("127.0.0.1", standby.port())) {
            ConnectionPool pool = PostgresFixture.pool(fixture.factory(endpoint.host(), endpoint.port(), Map.of()), 1);
            PostgresLockBackend stale = PostgresLockBackend.create(pool).replyTimeout(PATIENCE);
            List<Publisher<?>> calls = new ArrayList<>(List.of(stale.signals(), stale.clean(Duration.ofDays(1))));
            for (LockBackend each : List.of(stale, PermitLocks.of(stale))) {
                calls.add(each.tryAcquire(command("a", first)));
                calls.add(each.renew(List.of(renewal("a", first))));
                calls.add(each.release("a", first));
                calls.add(each.waitQueue().orElseThrow().leave("a", first));
                LockDirectory directory = each.directory().orElseThrow();
                ListedHold hold = new ListedHold(first, 1, 1, PATIENCE, null);
                calls.add(directory.inspect("a"));
                calls.add(directory.listing().orElseThrow().list("", null));
                calls.add(directory.revoke("a", hold));
                calls.add(directory.release("a", hold));
            }

            assertThat(calls)
                    .allSatisfy(call -> StepVerifier.create(call)
                            .expectErrorMatches(
                                    e -> e instanceof LockBackendException failure && failure.kind() == Kind.TRANSIENT)
                            .verify(PATIENCE));

            assertThat(endpoint.accepted()).isEqualTo(calls.size());
            stale.close().then(pool.close()).block(PATIENCE);
        }
    }

    private static void assertFailure(PostgresLockBackend backend, String name, Kind kind) {
        StepVerifier.create(backend.tryAcquire(command(name, holder())))
                .expectErrorSatisfies(e -> assertThat(((LockBackendException) e).kind())
                        .as(e.toString())
                        .isEqualTo(kind))
                .verify(PATIENCE);
    }

    private PostgresCopy following() {
        PostgresCopy standby = PostgresCopy.following(primary, proxy.host(), proxy.port());
        awaitStandby("state = 'streaming'");
        return standby;
    }

    private void awaitStandby(String state) {
        waitUntil(
                state,
                () -> fixture.query("SELECT count(*) FROM pg_stat_replication WHERE " + state)
                        .equals("1"));
    }

    /** Cuts the replication before the promotion, so that the standby never gets the missing changes. */
    private PostgresLockBackend failOverTo(PostgresCopy standby) {
        proxy.close();
        standby.promote();
        return PostgresLockBackend.create(factory(standby)).replyTimeout(PATIENCE);
    }

    private ConnectionFactory factory(PostgresCopy standby) {
        return fixture.factory("127.0.0.1", standby.port(), Map.of());
    }
}
