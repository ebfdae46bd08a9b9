package io.reactivelock.mysql;

import static io.reactivelock.Answers.assertFails;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.mysql.MySqlFixture.CHECK;
import static io.reactivelock.mysql.MySqlFixture.LEASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.Permits;
import io.reactivelock.shared.internal.framework.StartupChecks;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.testservers.MySqlExtension;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The rows of notes and permits: their cleanup, and their state under concurrent calls. */
@Tag("nightly")
class MySqlNotesAndPermitsStorageTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @AutoClose
    private final MySqlFixture fixture = new MySqlFixture(MYSQL.server());

    private final LockNotes notes = fixture.backend.notes().orElseThrow();
    private final LockBackend permits = fixture.backend.permits().orElseThrow();

    @Test
    @DisplayName("a schema without this release's routine for permits is reported with its script, and upgraded")
    void reportsAnOutdatedSchemaOfPermits() {
        fixture.execute("DROP PROCEDURE reactive_lock_permit_acquire_3");
        Mono<Void> probe = StartupChecks.probePermitSchema(fixture.backend);

        assertFails(probe, Kind.PERMANENT, "reactive_lock_permits.sql");

        fixture.backend.createSchema().then(probe).block(PATIENCE);
        assertThat(names("reactive_lock_permit")).isEmpty();
    }

    @Test
    @DisplayName("I1: a write deletes the expired notes among the next four names, and a cleanup deletes the rest")
    void deletesExpiredNotes() {
        List.of("a", "c", "d", "e", "f", "g").forEach(name -> get(notes.write(name, 1, "text", LEASE)));
        fixture.execute("UPDATE reactive_lock_note SET kept_until = 1 WHERE name <> 'd'");

        get(notes.write("b", 1, "text", LEASE));
        assertThat(names("reactive_lock_note")).containsExactly("a", "b", "d", "g");

        get(fixture.backend.clean(Duration.ofMinutes(1)));
        assertThat(names("reactive_lock_note")).containsExactly("b", "d");
    }

    @Test
    @DisplayName("D1, I9: a cleanup keeps a limit that is in use, or whose token is ahead of the clock")
    void aCleanupKeepsLimitsThatAreStillNeeded() {
        Holder holder = holder();
        List.of("dead", "free", "held").forEach(name -> enqueue(name, holder, 0));
        enqueue("ahead", holder, Long.MAX_VALUE / 2);
        List.of("ahead", "free").forEach(name -> get(permits.release(name, holder)));
        fixture.execute(
                "UPDATE reactive_lock_limit SET token = 1 WHERE name <> 'ahead'",
                "UPDATE reactive_lock_permit SET ends = 1 WHERE name = 'dead'");

        get(fixture.backend.clean(Duration.ofMinutes(1)));

        assertThat(names("reactive_lock_limit")).containsExactly("ahead", "held");
        assertThat(names("reactive_lock_permit")).containsExactly("held");
    }

    @Test
    @DisplayName("D11: a sweep continues while a full batch of unused permit names remains, even without unused locks")
    void aSweepContinuesForUnusedPermitNames() {
        enqueue("held", holder(), 0);
        fixture.execute("INSERT INTO reactive_lock_limit (name, permits, token)"
                + " WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 200)"
                + " SELECT CONCAT(a.n, ':', b.n), 1, 1 FROM numbers a JOIN numbers b ON b.n <= 100");

        assertThat(get(permits.forgetUnused("", Duration.ofHours(1)))).isTrue();
        assertThat(get(permits.forgetUnused("", Duration.ofHours(1)))).isFalse();

        assertThat(names("reactive_lock_limit")).containsExactly("held");
    }

    @Test
    @DisplayName("I8: a waiter gets the permits of a holder that a cleanup has deleted")
    void aWaiterGetsThePermitsOfADeletedHolder() {
        Holder waiter = holder();
        long earlier = token(enqueue("a", holder(), 0));
        assertThat(enqueue("a", waiter, 0)).isInstanceOf(AttemptResult.Queued.class);
        fixture.execute("DELETE FROM reactive_lock_permit WHERE token IS NOT NULL");

        assertThat(token(enqueue("a", waiter, 0))).isGreaterThan(earlier);
    }

    @Test
    @DisplayName("D1: the holder of the last token can release, and its waiter then gets an error")
    void theHolderOfTheLastTokenCanRelease() {
        Holder holder = holder();
        Holder waiter = holder();
        enqueue("a", holder, 0);
        enqueue("a", waiter, 0);
        fixture.execute("UPDATE reactive_lock_limit SET token = " + Long.MAX_VALUE);

        assertThat(get(permits.release("a", holder))).isTrue();
        assertThatThrownBy(() -> enqueue("a", waiter, 0)).hasMessageContaining("used up");
    }

    @Test
    @DisplayName("I8: concurrent clients never hold more permits than the limit, and leave no row")
    void concurrentClientsNeverExceedTheLimit() {
        AtomicInteger held = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        List<LockClient> clients = Stream.generate(() -> LockClient.create(fixture.otherBackend()))
                .limit(4)
                .toList();

        Long runs = Flux.range(0, 300)
                .flatMap(
                        i -> {
                            int count = 1 + i % 3;
                            LockRequest request =
                                    LockRequest.of("a").permits(count, 5).waitTime(PATIENCE);
                            return clients.get(i % clients.size())
                                    .withLock(
                                            request,
                                            lease -> Mono.fromRunnable(() ->
                                                            most.accumulateAndGet(held.addAndGet(count), Math::max))
                                                    .then(Mono.delay(Duration.ofMillis(5)))
                                                    .doOnNext(done -> held.addAndGet(-count)));
                        },
                        16)
                .timeout(PATIENCE) // for each run, because all of them can take longer on a slow machine
                .count()
                .block();
        Flux.fromIterable(clients).flatMap(LockClient::close).blockLast(PATIENCE);

        assertThat(runs).isEqualTo(300);
        assertThat(most).hasValueBetween(3, 5);
        assertThat(names("reactive_lock_permit")).isEmpty();
    }

    @Test
    @DisplayName("I1, I8: the procedures work in a session with sql_safe_updates")
    void worksWithSafeUpdates() {
        Holder holder = holder();
        List.of("b", "c").forEach(name -> get(notes.write(name, 1, "text", LEASE)));
        List.of(holder, holder(), holder(), holder()).forEach(each -> enqueue("a", each, 0));
        String waiter = MySqlFixture.literal(holder());

        fixture.execute(
                "UPDATE reactive_lock_note SET kept_until = 1",
                "SET sql_safe_updates = 1",
                "CALL reactive_lock_note_write_1('a', 2, 'later', 600000)",
                "CALL reactive_lock_note_write_1('a', 1, 'stale', 600000)",
                "CALL reactive_lock_permit_release_1('a', " + MySqlFixture.literal(holder) + ", 0)",
                "UPDATE reactive_lock_permit SET ends = 1, handed_until = 1 WHERE token IS NOT NULL LIMIT 1",
                "CALL reactive_lock_permit_acquire_3('a', " + waiter + ", 600000, 0, " + waiter + ", 1000, 0, 1, 1)",
                "CALL reactive_lock_note_clean_1(60000, 10)",
                "CALL reactive_lock_permit_clean_1(60000, 10)");

        assertThat(names("reactive_lock_note")).containsExactly("a");
        assertThat(get(notes.read("a")).text()).isEqualTo("later");
        assertThat(names("reactive_lock_permit")).containsExactly("a");
    }

    private AttemptResult enqueue(String name, Holder holder, long above) {
        AcquireCommand command = new AcquireCommand(name, holder, LEASE, above, 1, new Permits(1, 1));
        return get(permits.waitQueue().orElseThrow().enqueue(command, CHECK));
    }

    private List<String> names(String table) {
        return fixture.database.execute("SELECT CAST(name AS CHAR) FROM " + table + " ORDER BY name");
    }
}
