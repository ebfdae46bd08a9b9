package io.reactivelock.postgresql;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.postgresql.PostgresFixture.CHECK;
import static io.reactivelock.postgresql.PostgresFixture.LEASE;
import static io.reactivelock.postgresql.PostgresFixture.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.Holder;
import io.reactivelock.shared.internal.framework.StartupChecks;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.testservers.PostgresExtension;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The statements of a call. Each test starts after the client has taken and released the lock "a". */
@Tag("full")
class PostgresStatementsTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    @AutoClose
    private final PostgresFixture fixture = new PostgresFixture(POSTGRES.server());

    private final AtomicInteger statements = new AtomicInteger();
    private final ConnectionFactory counted = new Opaque(fixture.pool, method -> {
        if (method.getName().equals("createStatement")) {
            statements.incrementAndGet();
        }
    });
    private final PostgresLockBackend backend =
            PostgresLockBackend.create(counted).replyTimeout(PATIENCE);
    private final Holder first = holder();
    private final Holder second = holder();

    @BeforeEach
    void takeAndRelease() {
        assertThat(inStatements(1, attempt(first))).isInstanceOf(Granted.class);
        assertThat(inStatements(1, backend.release("a", first))).isTrue();
    }

    @Test
    @DisplayName("a later cycle takes two plain updates, and its token is above all reserved tokens")
    void aLaterCycleTakesTwoPlainUpdates() {
        fixture.execute("UPDATE reactive_lock SET token = 9000000000000000000, tokens = 5;"
                + " DROP FUNCTION reactive_lock_acquire_5");

        assertThat(inStatements(1, attempt(second))).isEqualTo(new Granted(9000000000000000005L, 1, false, LEASE));
        assertThat(fixture.query("SELECT tokens FROM reactive_lock")).isEqualTo("1");
        assertThat(inStatements(1, backend.release("a", second))).isTrue();
    }

    @Test
    @DisplayName("D5: a later token is at least the server's time")
    void aLaterTokenIsAtLeastTheServersTime() {
        long before = Long.parseLong(fixture.query("SELECT token FROM reactive_lock"));
        fixture.execute("UPDATE reactive_lock SET token = 1");

        assertThat(token(inStatements(1, attempt(second)))).isGreaterThan(before);
    }

    @Test
    @DisplayName("a lock that another client has taken costs one more statement, once")
    void aLockTakenByAnotherClientCostsOneMoreStatement() {
        fixture.tryAcquire("a", holder());

        assertThat(inStatements(2, attempt(second))).isInstanceOf(Busy.class);
        assertThat(inStatements(1, attempt(second))).isInstanceOf(Busy.class);
    }

    @Test
    @DisplayName("a lock is granted after its row was deleted")
    void grantsALockAfterItsRowWasDeleted() {
        fixture.execute("DELETE FROM reactive_lock");

        assertThat(inStatements(2, attempt(second))).isInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("an expired lock goes to its waiter, not to the client that released it earlier")
    void anExpiredLockGoesToItsWaiter() {
        fixture.tryAcquire("a", holder());
        Holder waiter = holder();
        fixture.enqueue("a", waiter);
        fixture.execute("UPDATE reactive_lock SET held_until = now() - interval '1 s';"
                + " UPDATE reactive_lock_waiter SET alive_until = now() + interval '1 hour'");

        assertThat(inStatements(2, backend.enqueue(command("a", second), CHECK)))
                .isInstanceOf(Queued.class);
        assertHolder(waiter);
    }

    @Test
    @DisplayName("a request with tokenAbove takes the general statement")
    void honoursTokenAboveInOneStatement() {
        AcquireCommand above = new AcquireCommand("a", second, LEASE, 9000000000000000000L, 1);

        assertThat(token(inStatements(1, backend.tryAcquire(above)))).isGreaterThan(above.tokenAbove());
    }

    @Test
    @DisplayName("C2: an earlier release does not answer for a new lease of the same holder")
    void anEarlierReleaseDoesNotAnswerForANewLease() {
        assertThat(get(attempt(first))).isInstanceOf(Granted.class);
        fixture.execute("UPDATE reactive_lock SET held_until = now() - interval '1 s'");
        fixture.tryAcquire("a", second);

        assertThat(inStatements(2, backend.release("a", first))).isFalse();
        assertHolder(second);
    }

    @Test
    @DisplayName("a release hands off in one statement, and the next attempt expects a held lock")
    void aReleaseHandsOffInOneStatement() {
        get(attempt(second));
        Holder waiter = holder();
        get(fixture.backend.enqueue(command("a", waiter), PATIENCE));
        fixture.execute("UPDATE reactive_lock_waiter SET claim = 3600000");

        assertThat(inStatements(1, backend.release("a", second))).isTrue();
        assertHolder(waiter);
        assertThat(inStatements(1, attempt(holder()))).isInstanceOf(Busy.class);
        assertThat(inStatements(2, backend.release("a", second))).isTrue();
    }

    @Test
    @DisplayName("a release that waits for the row hands off to the waiter that was joining the queue")
    void aReleaseHandsOffToAWaiterThatWasJoining() {
        get(attempt(second));
        Holder waiter = holder();
        Connection joining = get(Mono.from(fixture.factory().create()));
        Mono.from(joining.beginTransaction())
                .thenMany(Flux.defer(() -> LockCalls.acquire(command("a", waiter), PATIENCE, "c", LEASE)
                        .on(joining)))
                .blockLast(PATIENCE);

        CompletableFuture<Boolean> released = backend.release("a", second).toFuture();
        waitUntil(
                "the release waits",
                () -> fixture.query("SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
                                + " AND application_name = '" + fixture.schema + "'")
                        .equals("1"));
        Mono.from(joining.commitTransaction()).then(Mono.from(joining.close())).block(PATIENCE);

        assertThat(get(Mono.fromFuture(released))).isTrue();
        assertHolder(waiter);
    }

    @Test
    @DisplayName("the probe at startup finds a schema that lacks only this release's function for an attempt")
    void theStartupProbeFindsAnOutdatedSchema() {
        fixture.execute("DROP FUNCTION reactive_lock_acquire_5");
        Mono<Void> probe = StartupChecks.probeLockSchema(backend);

        assertThatThrownBy(() -> get(probe)).hasMessageContaining("run createSchema()");
        backend.createSchema().then(probe).block(PATIENCE);
    }

    @Test
    @DisplayName("I9: a lock is refused if permits have taken its name since its row has aged")
    void looksForPermitsUnlessTheLockIsRecent() {
        fixture.execute("UPDATE reactive_lock SET held_until = now() - interval '61 minutes'");
        token(get(backend.permits().orElseThrow().tryAcquire(command("a", first))));

        assertThatThrownBy(() -> get(attempt(second))).hasMessageContaining("would not exclude each other");

        fixture.execute("UPDATE reactive_lock_limit SET token = 1; UPDATE reactive_lock_permit SET ends = 'epoch'");
        assertThat(get(attempt(second))).isInstanceOf(Granted.class);
    }

    private Mono<AttemptResult> attempt(Holder holder) {
        return backend.tryAcquire(command("a", holder));
    }

    private <T> T inStatements(int expected, Mono<T> call) {
        statements.set(0);
        T result = get(call);
        assertThat(statements).as("statements").hasValue(expected);
        return result;
    }

    private void assertHolder(Holder holder) {
        assertThat(fixture.query("SELECT holder FROM reactive_lock"))
                .isEqualTo(LockCalls.uuid(holder).toString());
    }
}
