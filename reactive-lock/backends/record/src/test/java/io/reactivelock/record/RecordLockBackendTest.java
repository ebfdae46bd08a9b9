package io.reactivelock.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testkit.ClientTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Checks the stored records, the requests and their timing, which the contract cannot see. */
class RecordLockBackendTest {
    private static final Duration LEASE = Duration.ofSeconds(30);
    private static final Duration A_LEASE_AND_MARGIN = Duration.ofMillis(30_601);
    private static final String NAME = "order:42";
    private static final Holder FIRST = new Holder(1, 1);
    private static final Holder SECOND = new Holder(2, 2);
    private static final Holder THIRD = new Holder(3, 3);

    private final VirtualTimeScheduler trueTime = VirtualTimeScheduler.create();
    private final InMemoryRecordStore store = new InMemoryRecordStore();
    private final List<String> sent = new ArrayList<>();
    private boolean isBroken;
    private final RecordLockBackend backend = backend(trueTime);

    private RecordLockBackend backend(Scheduler scheduler) {
        RecordLockBackend backend = new RecordLockBackend(
                new RecordStore() {
                    @Override
                    public Mono<LockRecord> read(String name) {
                        return store.read(name).doOnSubscribe(now -> sent.add("read"));
                    }

                    @Override
                    public Mono<Boolean> create(String name, LockRecord record) {
                        return store.create(name, record).doOnSubscribe(now -> sent.add("create"));
                    }

                    @Override
                    public Mono<Boolean> replace(String name, LockRecord expected, LockRecord record) {
                        if (isBroken) {
                            throw new IllegalStateException("the driver is closed");
                        }
                        return store.replace(name, expected, record).doOnSubscribe(now -> sent.add("replace"));
                    }
                },
                Consistency.LINEARIZABLE);
        backend.start(scheduler);
        return backend;
    }

    private static AttemptResult attempt(RecordLockBackend backend, Holder holder) {
        return get(backend.tryAcquire(new AcquireCommand(NAME, holder, LEASE, 0, 1)));
    }

    private static RenewalResult renew(RecordLockBackend backend, Holder holder) {
        return get(backend.renew(List.of(new Renewal(NAME, holder, LEASE))).single());
    }

    private static <T> T get(Mono<T> mono) {
        return Objects.requireNonNull(mono.block(Duration.ZERO));
    }

    private LockRecord stored() {
        return Objects.requireNonNull(store.records.get(NAME));
    }

    @Test
    @DisplayName("D1: the first grant continues the record with which a store initializes a name")
    void continuesAnInitialRecord() {
        RecordLockBackend initializing = new RecordLockBackend(
                new RecordStore() {
                    @Override
                    public Mono<LockRecord> read(String name) {
                        return store.read(name);
                    }

                    @Override
                    public Mono<LockRecord> initialize(String name) {
                        return store.create(name, new LockRecord(7, null, 500, 500, 0, null))
                                .then(store.read(name));
                    }

                    @Override
                    public Mono<Boolean> create(String name, LockRecord record) {
                        return store.create(name, record);
                    }

                    @Override
                    public Mono<Boolean> replace(String name, LockRecord expected, LockRecord record) {
                        return store.replace(name, expected, record);
                    }
                },
                Consistency.LINEARIZABLE);
        initializing.start(trueTime);

        assertThat(renew(initializing, FIRST)).isEqualTo(new RenewalResult.Lost(FIRST));
        assertThat(store.records).isEmpty();
        attempt(initializing, FIRST);
        assertThat(store.records).containsEntry(NAME, new LockRecord(8, FIRST, 501, 501, LEASE.toMillis(), null));
    }

    @Test
    @DisplayName("D1: a grant exceeds the store's floor, and is made again if that floor has reached its token")
    void grantsAboveTheFloor() {
        RecordStore rising = new RecordStore() {
            private long floor = 100;

            @Override
            public long tokenFloor() {
                return floor;
            }

            @Override
            public Mono<LockRecord> read(String name) {
                return store.read(name);
            }

            @Override
            public Mono<Boolean> create(String name, LockRecord record) {
                return store.create(name, record);
            }

            @Override
            public Mono<Boolean> replace(String name, LockRecord expected, LockRecord record) {
                floor = 101;
                return record.token() > floor ? store.replace(name, expected, record) : Mono.just(false);
            }
        };
        store.records.put(NAME, new LockRecord(7, null, 1, 1, 1, null));
        RecordLockBackend floored = new RecordLockBackend(rising, Consistency.LINEARIZABLE);
        floored.start(trueTime);

        assertThat(attempt(floored, FIRST)).isEqualTo(new Granted(102, 1, false, LEASE));
    }

    @Test
    @DisplayName("A later grant, a renewal and a release take one request each; the first grant takes two")
    void sendsOneRequestPerCallAfterTheFirstGrant() {
        attempt(backend, FIRST);
        renew(backend, FIRST);
        get(backend.release(NAME, FIRST));
        attempt(backend, SECOND);
        assertThat(sent).containsExactly("read", "create", "replace", "replace", "replace");
    }

    @Test
    @DisplayName("F2: a dead holder's lock is freed a lease time after a client first sees it, even if that "
            + "client never retries")
    void freesADeadHoldersLockInTheBackground() {
        attempt(backend, FIRST);
        backend.close().block(Duration.ZERO);
        trueTime.advanceTimeBy(LEASE);
        RecordLockBackend other = backend(new ClientTime(trueTime));
        assertThat(attempt(other, SECOND)).isEqualTo(new Busy(LEASE));

        trueTime.advanceTimeBy(A_LEASE_AND_MARGIN.plusSeconds(7));
        assertThat(stored().holder()).isNull();
        assertThat(attempt(backend(new ClientTime(trueTime)), THIRD)).isInstanceOf(Granted.class);
        assertThat(renew(other, FIRST)).isEqualTo(new RenewalResult.Lost(FIRST));
        assertThat(get(other.release(NAME, FIRST))).isFalse();
    }

    @Test
    @DisplayName("C10: a lock with a minimum hold is freed on time, also for a client that has not watched it")
    void freesItsOwnLocksInTime() {
        attempt(backend, FIRST);
        Duration rest = Duration.ofSeconds(6);
        get(backend.renew(List.of(new Renewal(NAME, FIRST, rest))).single());

        trueTime.advanceTimeBy(rest.minusMillis(1));
        assertThat(stored().holder()).isEqualTo(FIRST);
        trueTime.advanceTimeBy(Duration.ofMillis(101));
        assertThat(attempt(backend(new ClientTime(trueTime)), SECOND)).isInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("H15, G9: a store that throws while a lock is freed in the background ends no watch")
    void keepsWatchingAfterAFailure() {
        attempt(backend(new ClientTime(trueTime)), FIRST);
        RecordLockBackend other = backend(new ClientTime(trueTime));
        attempt(other, SECOND);
        isBroken = true;
        trueTime.advanceTimeBy(A_LEASE_AND_MARGIN.plusSeconds(7));
        isBroken = false;
        assertThat(stored().holder()).isEqualTo(FIRST);

        assertThat(attempt(other, SECOND)).isInstanceOf(Busy.class);
        trueTime.advanceTimeBy(A_LEASE_AND_MARGIN.plusSeconds(7));
        assertThat(stored().holder()).isNull();
    }

    @Test
    @DisplayName("B1: the watch restarts whenever the record changes, so a renewed lock is never taken")
    void watchesTheNewestRecord() {
        RecordLockBackend other = backend(new ClientTime(trueTime));
        attempt(backend, FIRST);
        for (int i = 0; i < 10; i++) {
            assertThat(attempt(other, SECOND)).isInstanceOf(Busy.class);
            trueTime.advanceTimeBy(LEASE.dividedBy(2));
            renew(backend, FIRST);
        }
        assertThat(attempt(other, SECOND)).isEqualTo(new Busy(LEASE));
        backend.close().block(Duration.ZERO);
        trueTime.advanceTimeBy(LEASE);
        assertThat(attempt(other, SECOND))
                .as("the holder's clock may be slower")
                .isEqualTo(new Busy(LEASE.dividedBy(50)));
        trueTime.advanceTimeBy(LEASE.dividedBy(50));
        assertThat(attempt(other, SECOND)).isInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("B10: the time for which a machine is suspended does not count as watched")
    void doesNotCountASuspensionAsWatched() {
        ClientTime time = new ClientTime(trueTime);
        RecordLockBackend other = backend(time);
        attempt(backend, FIRST);
        attempt(other, SECOND);
        Duration most = LEASE.multipliedBy(3).dividedBy(4);
        time.suspend(most);
        assertThat(renew(backend, FIRST)).isInstanceOf(RenewalResult.Renewed.class);
        time.suspend(most);
        assertThat(attempt(other, SECOND)).isEqualTo(new Busy(LEASE));
    }

    @Test
    @DisplayName("A3: an attempt that arrives after its holder gave up finds a changed record, and takes nothing")
    void aLateAttemptTakesNothing() {
        attempt(backend, FIRST);
        get(backend.release(NAME, FIRST));
        LockRecord free = stored();
        assertThat(get(backend.release(NAME, SECOND))).isFalse();
        LockRecord late = free.grantedTo(new AcquireCommand(NAME, SECOND, LEASE, 0, 1), LEASE.toMillis(), 0);
        assertThat(get(store.replace(NAME, free, late))).isFalse();

        assertThat(get(backend.release("new", SECOND))).isFalse();
        assertThat(get(store.create("new", late))).isFalse();
    }

    @Test
    @DisplayName("C3: a repeated release gets the same result, even if the next holder has the lock")
    void aRepeatedReleaseGetsTheSameResult() {
        attempt(backend, FIRST);
        get(backend.release(NAME, FIRST));
        attempt(backend, SECOND);
        assertThat(get(backend.release(NAME, FIRST))).isTrue();
        assertThat(stored().holder()).isEqualTo(SECOND);
    }

    @Test
    @DisplayName("A store that keeps returning an outdated record causes an unknown outcome, not an endless loop")
    void givesUpOnAStoreThatReturnsOutdatedRecords() {
        RecordStore behind = new RecordStore() {
            @Override
            public Mono<LockRecord> read(String name) {
                return Mono.just(new LockRecord(7, null, 1, 1, 1, null));
            }

            @Override
            public Mono<Boolean> create(String name, LockRecord record) {
                return Mono.just(false);
            }

            @Override
            public Mono<Boolean> replace(String name, LockRecord expected, LockRecord record) {
                return Mono.just(false);
            }
        };
        assertThatThrownBy(() -> attempt(new RecordLockBackend(behind, Consistency.LINEARIZABLE), FIRST))
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.kind()).isEqualTo(Kind.UNKNOWN));
    }

    @Test
    @DisplayName("A12: a refused read after a conflict is an unknown outcome, because the write may be its own rival")
    void reportsARefusedReadAfterAConflictAsUnknown() {
        RecordLockBackend repeating = repeating(() -> store.refused = name -> true);

        assertThatThrownBy(() -> attempt(repeating, FIRST)).hasFieldOrPropertyWithValue("kind", Kind.UNKNOWN);
        assertThat(stored().holder()).isEqualTo(FIRST);
    }

    @Test
    @DisplayName("A9: a foreign record is a permanent error after a conflict too")
    void reportsAForeignRecordAfterAConflict() {
        RecordLockBackend repeating = repeating(() -> store.refused = name -> {
            LockRecord.decode(name, () -> new LockRecord(Long.parseLong("foreign"), null, 1, 1, 1, null));
            return false;
        });

        assertThatThrownBy(() -> attempt(repeating, FIRST)).hasFieldOrPropertyWithValue("kind", Kind.PERMANENT);
    }

    /** Returns a backend on a driver that sends each creation of a record twice. */
    private RecordLockBackend repeating(Runnable afterwards) {
        RecordStore driver = new RecordStore() {
            @Override
            public Mono<LockRecord> read(String name) {
                return store.read(name);
            }

            @Override
            public Mono<Boolean> create(String name, LockRecord record) {
                return store.create(name, record)
                        .then(store.create(name, record))
                        .doOnNext(created -> afterwards.run());
            }

            @Override
            public Mono<Boolean> replace(String name, LockRecord expected, LockRecord record) {
                return store.replace(name, expected, record);
            }
        };
        return new RecordLockBackend(driver, Consistency.LINEARIZABLE);
    }

    @Test
    @DisplayName("B6: a batch of renewals reports each success, and all failures as one exception")
    void reportsSuccessfulRenewalsBeforeTheFailure() {
        attempt(backend, FIRST);
        store.refused = name -> !name.equals(NAME);
        List<Renewal> renewals = List.of(
                new Renewal("a", SECOND, LEASE), new Renewal("b", SECOND, LEASE), new Renewal(NAME, FIRST, LEASE));
        StepVerifier.create(backend.renew(renewals))
                .expectNext(new RenewalResult.Renewed(FIRST, LEASE))
                .verifyError(LockBackendException.class);
    }

    @Test
    @DisplayName("C7, G7: the watch timer stops when no lock is in use, and after close")
    void leavesNoTimer() {
        attempt(backend, FIRST);
        get(backend.release(NAME, FIRST));
        trueTime.advanceTimeBy(Duration.ofSeconds(7));
        expectNoMoreRounds();

        attempt(backend, FIRST);
        backend.close().block(Duration.ZERO);
        expectNoMoreRounds();
    }

    @Test
    @DisplayName("C7: a closed backend writes nothing when its lease ends, and remembers no record")
    void closedBackendForgetsItsRecords() {
        attempt(backend, FIRST);
        backend.close().block(Duration.ZERO);
        sent.clear();

        renew(backend, FIRST);
        assertThat(sent).containsExactly("read", "replace");

        trueTime.advanceTimeBy(LEASE.multipliedBy(2));
        assertThat(sent).hasSize(2);
    }

    @Test
    @DisplayName("D1: a grant reports the tokens that it reserves, and the next grant starts above them")
    void reservesTokens() {
        assertThat(get(backend.tryAcquire(new AcquireCommand(NAME, FIRST, LEASE, 0, 5))))
                .isEqualTo(new Granted(1, 5, false, LEASE));
        get(backend.release(NAME, FIRST));

        assertThat(attempt(backend, SECOND)).isEqualTo(new Granted(6, 1, false, LEASE));
    }

    private void expectNoMoreRounds() {
        long tasks = trueTime.getScheduledTaskCount();
        trueTime.advanceTimeBy(Duration.ofMinutes(1));
        assertThat(trueTime.getScheduledTaskCount()).isEqualTo(tasks);
    }

    @Test
    @DisplayName("The backend keeps working after a closed client has disposed its scheduler")
    void outlivesAScheduler() {
        Scheduler closed = Schedulers.newSingle("closed");
        closed.dispose();
        RecordLockBackend shared = backend(closed);
        assertThat(attempt(shared, FIRST)).isInstanceOf(Granted.class);
        assertThat(attempt(shared, SECOND)).isInstanceOf(Busy.class);
        shared.close().block(Duration.ZERO);
    }
}
