package io.reactivelock.record;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.Consistency;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;
import reactor.test.util.TestLogger;

/** Checks how a backend uses the age that a store reports for a held record. */
class RecordAgeTest {
    private static final Duration LEASE = Duration.ofSeconds(30);
    private static final String NAME = "job:nightly";
    private static final LockRecord HELD = new LockRecord(1, new Holder(1, 1), 1, 1, LEASE.toMillis(), null);

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryRecordStore store = new InMemoryRecordStore();

    RecordAgeTest() {
        store.records.put(NAME, HELD);
    }

    @Test
    @DisplayName("H20: a first attempt takes a record that is older than its lease and both margins, and no younger")
    void takesARecordThatIsOldEnough() {
        store.age = age(Duration.ofMillis(35_599));
        assertThat(attempt(backend())).isEqualTo(new Busy(Duration.ofMillis(1)));

        store.age = age(Duration.ofMillis(35_600));
        assertThat(attempt(backend())).isEqualTo(new Granted(2, 1, false, LEASE));
    }

    @Test
    @DisplayName("H20: the watch continues from the age, and a date in the future does not lengthen it")
    void continuesFromTheAge() {
        store.age = age(Duration.ofDays(-1));
        assertThat(attempt(backend())).isEqualTo(new Busy(LEASE));

        RecordLockBackend backend = backend();
        store.age = age(Duration.ofSeconds(25));
        assertThat(attempt(backend)).isEqualTo(new Busy(Duration.ofSeconds(10)));
        time.advanceTimeBy(Duration.ofMillis(10_600));
        assertThat(attempt(backend)).isInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("H20: a client that keeps looking ignores wrong clocks")
    void ignoresTheAgeOfARecordThatItSawAppear() {
        RecordLockBackend backend = backend();
        store.age = age(Duration.ZERO);
        attempt(backend);
        store.age = age(Duration.ofDays(1_000_000));
        for (int second = 0; second < 10; second++) {
            time.advanceTimeBy(Duration.ofSeconds(1));
            assertThat(attempt(backend)).isInstanceOf(Busy.class);
        }
        store.records.put(NAME, HELD.renewed(LEASE.toMillis()));
        assertThat(attempt(backend)).isEqualTo(new Busy(LEASE));

        time.advanceTimeBy(Duration.ofMillis(34_999));
        store.records.put(NAME, HELD.renewed(1).renewed(LEASE.toMillis()));
        assertThat(attempt(backend))
                .as("within the lease time and the clock margin")
                .isEqualTo(new Busy(LEASE));

        time.advanceTimeBy(Duration.ofSeconds(35));
        store.records.put(NAME, HELD.renewed(1).renewed(1).renewed(LEASE.toMillis()));
        assertThat(attempt(backend)).as("after a longer gap").isInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("H20: without trust in the age, a client watches even an old record for a whole lease time")
    void ignoresTheAgeOnRequest() {
        store.age = age(Duration.ofDays(1));
        RecordLockBackend backend = new RecordLockBackend(store, Consistency.LINEARIZABLE, false);
        backend.start(time);

        assertThat(attempt(backend)).isEqualTo(new Busy(LEASE));
        time.advanceTimeBy(Duration.ofMillis(30_600));
        assertThat(attempt(backend)).isInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("H20: a held lock keeps its ordinary answer if the age is missing, and a failed question is repeated")
    void answersBusyWithoutAnAge() {
        assertThat(attempt(backend())).isEqualTo(new Busy(LEASE));

        RecordLockBackend backend = backend();
        store.age = Mono.error(new IllegalStateException("down"));
        assertThat(attempt(backend)).isEqualTo(new Busy(LEASE));
        store.age = age(Duration.ofHours(1));
        assertThat(attempt(backend)).isInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("H20: a missing age causes a warning, once an hour for each name")
    void warnsOfAMissingAge() {
        TestLogger log = new TestLogger();
        RecordAges ages = new RecordAges(store, new WatchedRecords((name, record) -> {}), log);
        date(ages, NAME);
        date(ages, NAME);
        assertThat(log.getErrContent()).containsOnlyOnce("Lock 'job:nightly' counts as held, but its lease may have");

        for (int i = 0; i < 2 * RecordAges.WARNINGS_PER_HOUR; i++) {
            date(ages, "order:" + i);
        }
        assertThat(log.getErrContent()).hasLineCount(RecordAges.WARNINGS_PER_HOUR);

        time.advanceTimeBy(Duration.ofHours(1));
        store.age = Mono.error(new IllegalStateException("down"));
        date(ages, NAME);
        assertThat(log.getErrContent()).contains("did not tell the age of its record (down)");
    }

    @Test
    @DisplayName("H20: the clock of a server alone ends no lease, nor does that of a client; a disagreement warns")
    void needsBothWitnesses() {
        store.age = Mono.just(new RecordAge(Duration.ZERO, Duration.ofDays(1)));
        assertThat(attempt(backend())).isEqualTo(new Busy(LEASE));
        store.age = Mono.just(new RecordAge(Duration.ofDays(1), Duration.ZERO));
        assertThat(attempt(backend())).isEqualTo(new Busy(LEASE));

        TestLogger log = new TestLogger();
        date(new RecordAges(store, new WatchedRecords((name, record) -> {}), log), NAME);
        assertThat(log.getErrContent()).contains("the clocks of the server and the clients disagree");
    }

    private static Mono<RecordAge> age(Duration byBoth) {
        return Mono.just(new RecordAge(byBoth, byBoth));
    }

    private void date(RecordAges ages, String name) {
        ages.date(name, WatchedRecord.seenNow(HELD, time, false)).block(Duration.ZERO);
    }

    private RecordLockBackend backend() {
        RecordLockBackend backend = new RecordLockBackend(store, Consistency.LINEARIZABLE);
        backend.start(time);
        return backend;
    }

    private static AttemptResult attempt(RecordLockBackend backend) {
        return Objects.requireNonNull(backend.tryAcquire(new AcquireCommand(NAME, new Holder(2, 2), LEASE, 0, 1))
                .block(Duration.ZERO));
    }
}
