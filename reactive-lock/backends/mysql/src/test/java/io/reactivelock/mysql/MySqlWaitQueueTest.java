package io.reactivelock.mysql;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.mysql.MySqlFixture.CHECK;
import static io.reactivelock.mysql.MySqlFixture.LEASE;
import static io.reactivelock.mysql.MySqlFixture.command;
import static io.reactivelock.mysql.MySqlFixture.literal;
import static io.reactivelock.mysql.MySqlFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Grants;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.MySqlExtension;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;
import reactor.test.StepVerifier;

/** The behaviour of the queue and the renewals beyond the contracts. */
@Tag("full")
class MySqlWaitQueueTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @AutoClose
    private final MySqlFixture fixture = new MySqlFixture(MYSQL.server());

    @Test
    @DisplayName("F3: a release passes silent waiters and waiters without tokens, and removes them")
    void aReleaseSkipsAndDeletesSilentWaiters() {
        Holder owner = holder();
        Holder silent = holder();
        Holder alive = holder();
        fixture.enqueue("a", owner);
        fixture.enqueue("a", silent);
        get(fixture.backend.enqueue(new AcquireCommand("a", holder(), LEASE, Long.MAX_VALUE, 1), CHECK));
        fixture.enqueue("a", alive);
        fixture.execute("UPDATE reactive_lock_waiter SET alive_until = 1 WHERE holder = " + literal(silent));

        StepVerifier.create(fixture.backend.signals())
                .expectNext(new WaitSignal.Recheck())
                .then(() -> fixture.release("a", owner))
                .expectNextMatches(
                        signal -> ((WaitSignal.HandOff) signal).holder().equals(alive))
                .thenCancel()
                .verify(PATIENCE);
        assertThat(fixture.query("SELECT COUNT(*) FROM reactive_lock_waiter")).isEqualTo("0");
        waitUntil(
                "the signal is deleted",
                () -> fixture.query("SELECT id FROM reactive_lock_signal").isEmpty());
    }

    @Test
    @DisplayName("F1: after a missed hand-off, all waiters of that client lose their places and must ask again")
    void passesOverASilentClient() {
        MySqlLockBackend slow = fixture.own(fixture.backend.claimTime(Duration.ofMillis(10)));
        Holder owner = holder();
        Holder other = holder();
        Holder next = holder();
        fixture.enqueue("a", owner);
        get(slow.enqueue(command("a", holder()), CHECK));
        get(slow.enqueue(command("a", other), CHECK));
        fixture.enqueue("a", next);

        StepVerifier.create(slow.signals())
                .expectNext(new WaitSignal.Recheck())
                .then(() -> fixture.release("a", owner))
                .expectNextMatches(WaitSignal.HandOff.class::isInstance)
                .then(() -> waitUntil("the claim time has ended", () -> fixture.enqueue("a", next) instanceof Granted))
                .expectNext(new WaitSignal.Turn(other))
                .thenCancel()
                .verify(PATIENCE);
        assertThat(get(slow.enqueue(command("a", other), CHECK))).isInstanceOf(Queued.class);
    }

    @Test
    @DisplayName("F1: a waiter further back asks less often, and an emptied queue restores the plain statements")
    void aWaiterFurtherBackChecksLessOften() {
        fixture.enqueue("a", holder());
        List<Holder> waiters = Stream.generate(Grants::holder).limit(17).toList();
        List<Duration> intervals = waiters.stream()
                .map(waiter -> ((Queued) fixture.enqueue("a", waiter)).checkAfter())
                .toList();
        Flux.fromIterable(waiters)
                .concatMap(waiter -> fixture.backend.leave("a", waiter))
                .blockLast(PATIENCE);

        assertThat(intervals).isSorted().startsWith(CHECK).endsWith(CHECK.multipliedBy(3));
        assertThat(fixture.query("SELECT queued - served FROM reactive_lock")).isEqualTo("0");
    }

    @Test
    @DisplayName("deleting a lock's row by hand frees the lock, and its waiters can enqueue again")
    void deletingTheRowFreesTheLock() {
        Holder waiter = holder();
        Holder next = holder();
        fixture.enqueue("a", holder());
        fixture.enqueue("a", waiter);
        fixture.execute("DELETE FROM reactive_lock");

        assertThat(fixture.enqueue("a", next)).isInstanceOf(Granted.class);
        assertThat(fixture.enqueue("a", waiter)).isInstanceOf(Queued.class);
        assertThat(fixture.release("a", next)).isTrue();
        assertThat(fixture.tryAcquire("a", holder())).isInstanceOf(Busy.class);
    }

    @Test
    @DisplayName("B6: a batch of several statements renews each running lease, and reports each lost one")
    void renewsABatchAndReportsEachLostLease() {
        List<Renewal> renewals = IntStream.rangeClosed(0, BatchRenewal.PER_STATEMENT)
                .mapToObj(i -> renewal("n" + i, holder()))
                .toList();
        List<String> rows = renewals.stream()
                .skip(2)
                .map(due -> "('" + due.name() + "', " + literal(due.holder()) + ", " + MySqlValues.NOW + " + 3e8)")
                .toList();
        fixture.execute("INSERT INTO reactive_lock (name, holder, held_until) VALUES " + String.join(", ", rows));

        assertThat(get(fixture.backend.renew(renewals).collectList()))
                .hasSameSizeAs(renewals)
                .filteredOn(RenewalResult.Lost.class::isInstance)
                .containsExactlyInAnyOrder(
                        new RenewalResult.Lost(renewals.get(0).holder()),
                        new RenewalResult.Lost(renewals.get(1).holder()));
        assertThat(fixture.query("SELECT COUNT(*) FROM reactive_lock WHERE held_until > " + MySqlValues.NOW + " + 3e8"))
                .isEqualTo(String.valueOf(rows.size()));
    }
}
