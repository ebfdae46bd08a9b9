package io.reactivelock.postgresql;

import static io.reactivelock.BackendChecks.assertClientsExcludeEachOther;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.postgresql.PostgresFixture.CHECK;
import static io.reactivelock.postgresql.PostgresFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Grants;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.PostgresExtension;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Tests the parts of the PostgreSQL wait queue that the contract does not cover. */
@Tag("full")
class PostgresWaitQueueTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    @AutoClose
    private final PostgresFixture fixture = new PostgresFixture(POSTGRES.server());

    @Test
    @DisplayName("F3: a release skips and deletes waiters that have been silent for three check intervals")
    void aReleaseSkipsAndDeletesSilentWaiters() {
        Holder owner = holder();
        Holder silent = holder();
        Holder alive = holder();
        fixture.enqueue("a", owner);
        fixture.enqueue("a", silent);
        fixture.enqueue("a", alive);
        fixture.execute(
                "UPDATE reactive_lock_waiter SET alive_until = now() WHERE holder = '" + LockCalls.uuid(silent) + "'");

        StepVerifier.create(fixture.backend.signals())
                .expectNext(new WaitSignal.Recheck())
                .then(() -> fixture.release("a", owner))
                .assertNext(signal ->
                        assertThat(((WaitSignal.HandOff) signal).holder()).isEqualTo(alive))
                .thenCancel()
                .verify(PATIENCE);
        assertThat(fixture.query("SELECT count(*) FROM reactive_lock_waiter")).isEqualTo("0");
    }

    @Test
    @DisplayName("F5: waiters that leave also delete the row of the last served waiter")
    void leavingDeletesTheRowOfTheLastServedWaiter() {
        Holder owner = holder();
        Holder served = holder();
        Holder waiting = holder();
        fixture.enqueue("a", owner);
        fixture.enqueue("a", served);
        fixture.enqueue("a", waiting);
        assertThat(fixture.release("a", owner)).isTrue();
        get(fixture.backend.leave("a", waiting).thenReturn(true));
        get(fixture.backend.leave("a", served).thenReturn(true));
        assertThat(fixture.query("SELECT count(*) FROM reactive_lock_waiter")).isEqualTo("0");
    }

    @Test
    @DisplayName("F1: a dead client with many waiters costs the others one claim time, not one per waiter")
    void passesOverADeadClient() {
        Holder owner = holder();
        fixture.enqueue("a", owner);
        PostgresLockBackend dead = fixture.otherBackend();
        // together, their claim times exceed the test's timeout
        for (int i = 0; i < 200; i++) {
            get(dead.enqueue(command("a", holder()), Duration.ofMinutes(1)));
        }
        dead.close().block(PATIENCE);

        LockClient living = LockClient.create(fixture.otherBackend());
        Mono<Lease> lease = living.acquire(LockRequest.of("a").waitTime(Duration.ofMinutes(10)))
                .cache();
        lease.subscribe(granted -> {}, e -> {}); // awaited below
        assertThat(fixture.release("a", owner)).isTrue();
        assertThat(get(lease).isValid()).isTrue();
        living.close().block(PATIENCE);
    }

    @Test
    @DisplayName("F1: a live client that has missed its turn gets a signal for its next waiter, which queues again")
    void signalsAClientThatMissedItsTurn() {
        PostgresLockBackend slow = fixture.otherBackend().claimTime(Duration.ofMillis(10));
        Holder owner = holder();
        Holder late = holder();
        Holder other = holder();
        fixture.enqueue("a", owner);
        get(slow.enqueue(command("a", late), CHECK));
        get(slow.enqueue(command("a", other), CHECK));
        Holder next = holder();
        fixture.enqueue("a", next);

        StepVerifier.create(slow.signals())
                .expectNext(new WaitSignal.Recheck())
                .then(() -> fixture.release("a", owner))
                .expectNext(new WaitSignal.HandOff(late))
                .then(() -> waitUntil("the claim time has ended", () -> fixture.enqueue("a", next) instanceof Granted))
                .expectNext(new WaitSignal.Turn(other))
                .thenCancel()
                .verify(PATIENCE);
        assertThat(get(slow.enqueue(command("a", other), CHECK))).isInstanceOf(Queued.class);
        fixture.release("a", next);
        assertThat(get(slow.enqueue(command("a", other), CHECK))).isInstanceOf(Granted.class);
        slow.close().block(PATIENCE);
    }

    @Test
    @DisplayName("F1: a waiter further back checks less often, and more often again when others leave")
    void aWaiterFurtherBackChecksLessOften() {
        fixture.enqueue("a", holder());
        List<Holder> waiters = Stream.generate(Grants::holder).limit(17).toList();
        List<Duration> intervals = new ArrayList<>();
        waiters.forEach(waiter -> intervals.add(((Queued) fixture.enqueue("a", waiter)).checkAfter()));

        assertThat(intervals).isSorted().startsWith(CHECK).endsWith(CHECK.multipliedBy(3));
        Flux.fromIterable(waiters.subList(0, 16))
                .concatMap(waiter -> fixture.backend.leave("a", waiter))
                .blockLast(PATIENCE);
        assertThat(((Queued) fixture.enqueue("a", waiters.get(16))).checkAfter())
                .isEqualTo(CHECK);
    }

    @Test
    @DisplayName("deleting a lock's row by hand frees the lock, and clients can wait for it again")
    void deletingTheRowFreesTheLock() {
        fixture.enqueue("a", holder());
        fixture.enqueue("a", holder());
        fixture.execute("DELETE FROM reactive_lock");

        Holder next = holder();
        assertThat(fixture.enqueue("a", next)).isInstanceOf(Granted.class);
        assertThat(fixture.enqueue("a", holder())).isInstanceOf(Queued.class);
        assertThat(fixture.release("a", next)).isTrue();
    }

    @Test
    @DisplayName("F8: no notification is sent if no client waits")
    void sendsNoNotificationWithoutWaiters() {
        StepVerifier.create(fixture.backend.signals())
                .expectNext(new WaitSignal.Recheck())
                .then(() -> {
                    for (int i = 0; i < 5; i++) {
                        Holder holder = holder();
                        fixture.enqueue("a", holder);
                        assertThat(fixture.tryAcquire("a", holder())).isInstanceOf(Busy.class);
                        fixture.release("a", holder);
                    }
                })
                .expectNoEvent(Duration.ofMillis(50))
                .thenCancel()
                .verify(PATIENCE);
    }

    @Test
    @DisplayName("D1, F11: three clients lose no increment of an unprotected counter, and their tokens rise")
    void clientsExcludeEachOtherWithRisingTokens() {
        assertClientsExcludeEachOther(fixture::otherBackend, 300);
    }

    @Test
    @DisplayName("a thousand leases are renewed by one statement")
    void renewsAThousandLeasesInOneStatement() {
        fixture.execute("INSERT INTO reactive_lock (name, token, holder, held_until)"
                + " SELECT i, 1, ('00000000000000000000' || lpad(i::text, 12, '0'))::uuid, now() + interval '1 min'"
                + " FROM generate_series(1, 1000) AS i");
        var renewals = Flux.range(1, 1_000)
                .map(i -> PostgresFixture.renewal(
                        String.valueOf(i), new Holder(0, Long.parseLong(String.valueOf(i), 16))))
                .collectList();

        long renewed = get(renewals.flatMapMany(fixture.backend::renew)
                .filter(RenewalResult.Renewed.class::isInstance)
                .count());

        assertThat(renewed).isEqualTo(1_000);
        assertThat(fixture.query("SELECT count(DISTINCT xmin::text) FROM reactive_lock"))
                .isEqualTo("1");
        get(fixture.backend.tryAcquire(command("1", holder())));
    }
}
