package io.reactivelock.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Revocations that meet the caches, watches and renewals of clients. */
class RecordDirectoryTest {
    private static final Duration LEASE = Duration.ofSeconds(30);
    private static final String NAME = "order:42";
    private static final Holder FIRST = new Holder(1, 1);
    private static final Holder SECOND = new Holder(2, 2);

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryRecordStore store = new InMemoryRecordStore();
    private final LockBackend holder = client();
    private final LockDirectory directory = operator(UnaryOperator.identity());
    private int writes;

    private LockBackend client() {
        LockBackend backend = new RecordLockBackend(store, Consistency.LINEARIZABLE);
        backend.start(time);
        return backend;
    }

    /** Returns the directory of a backend that was never started. The fault applies to each replacement of a record. */
    private LockDirectory operator(UnaryOperator<Mono<Boolean>> fault) {
        RecordStore faulty = new RecordStore() {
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
                return fault.apply(store.replace(name, expected, record).doOnSubscribe(sent -> writes++));
            }
        };
        return new RecordLockBackend(faulty, Consistency.LINEARIZABLE)
                .directory()
                .orElseThrow();
    }

    private static boolean takes(LockBackend client, Holder caller) {
        return get(client.tryAcquire(new AcquireCommand(NAME, caller, LEASE, 0, 1))) instanceof Granted;
    }

    private Mono<Boolean> renewal() {
        return holder.renew(List.of(new Renewal(NAME, FIRST, LEASE)))
                .single()
                .map(RenewalResult.Renewed.class::isInstance);
    }

    private ListedHold held() {
        assertThat(takes(holder, FIRST)).isTrue();
        return get(directory.inspect(NAME)).holds().get(0);
    }

    private static <T> T get(Mono<T> mono) {
        return Objects.requireNonNull(mono.block(Duration.ZERO));
    }

    @Test
    @DisplayName("O3: a revocation reads again after each renewal that overtakes it")
    void retriesARevocationThatRenewalsOvertake() {
        ListedHold hold = held();
        LockDirectory overtaken =
                operator(write -> writes < RecordDirectory.TRIES - 1 ? renewal().then(write) : write);

        assertThat(get(overtaken.revoke(NAME, hold))).isTrue();
        assertThat(get(renewal())).isFalse();
    }

    @Test
    @DisplayName("O3: endless conflicts end as an unknown outcome, never as an ended grant")
    void reportsEndlessConflictsAsUnknown() {
        ListedHold hold = held();

        assertThatThrownBy(() -> get(operator(write -> renewal().then(write)).revoke(NAME, hold)))
                .hasFieldOrPropertyWithValue("kind", Kind.UNKNOWN)
                .hasMessageContaining("repeat the call");
        assertThat(writes).isEqualTo(RecordDirectory.TRIES);
    }

    @Test
    @DisplayName("H6, O3: a revocation that the driver sends twice recognises its own record")
    void recognisesItsOwnWrite() {
        assertThat(get(operator(write -> write.then(write)).revoke(NAME, held())))
                .isTrue();
        assertThat(writes).isEqualTo(2);
    }

    @Test
    @DisplayName("O3: a release that overtakes the revocation ends the grant, and the lock stays free")
    void yieldsToARelease() {
        LockDirectory overtaken =
                operator(write -> Mono.defer(() -> holder.release(NAME, FIRST)).then(write));

        assertThat(get(overtaken.revoke(NAME, held()))).isFalse();
        assertThat(takes(client(), SECOND)).isTrue();
    }

    @Test
    @DisplayName("O3: a holder that slept through its revocation renews nothing from its cache")
    void outdatesTheHoldersCache() {
        ListedHold hold = held();
        get(directory.revoke(NAME, hold).then(directory.release(NAME, hold)).thenReturn(true));

        assertThat(get(renewal())).isFalse();
        assertThat(get(holder.release(NAME, FIRST))).isFalse();
    }

    @Test
    @DisplayName("C2, O3: an earlier release by the same holder does not confirm the release of a revoked grant")
    void forgetsTheHoldersEarlierRelease() {
        held();
        get(holder.release(NAME, FIRST));
        get(directory.revoke(NAME, held()));

        assertThat(get(holder.release(NAME, FIRST))).isFalse();
    }

    @Test
    @DisplayName("C3, O3: a revocation keeps the answer to the predecessor's repeated release")
    void remembersThePredecessorsRelease() {
        takes(holder, SECOND);
        get(holder.release(NAME, SECOND));
        get(directory.revoke(NAME, held()));

        assertThat(get(holder.release(NAME, SECOND))).isTrue();
    }

    @Test
    @DisplayName("H10, O3: waiters restart their watch on a revoked record, but not for a repeated revocation")
    void restartsTheWatchOnce() {
        ListedHold hold = held();
        LockBackend waiter = client();
        takes(waiter, SECOND);
        time.advanceTimeBy(LEASE.minusSeconds(1));
        get(directory.revoke(NAME, hold));
        assertThat(get(directory.inspect(NAME)).holds().get(0).remaining()).isEqualTo(LEASE);

        time.advanceTimeBy(Duration.ofSeconds(2));
        assertThat(takes(waiter, SECOND)).isFalse();
        time.advanceTimeBy(LEASE);
        get(directory.revoke(NAME, hold));
        assertThat(takes(waiter, SECOND)).isFalse();
        time.advanceTimeBy(Duration.ofSeconds(1));
        assertThat(takes(waiter, SECOND)).isTrue();
    }

    @Test
    @DisplayName("O1: inspecting an abandoned lock starts no watch that would free it")
    void inspectingStartsNoWatch() {
        LockRecord abandoned = new LockRecord(1, FIRST, 1, 1, LEASE.toMillis(), null);
        store.records.put(NAME, abandoned);
        get(holder.directory().orElseThrow().inspect(NAME));
        time.advanceTimeBy(Duration.ofHours(1));

        assertThat(store.records).isEqualTo(Map.of(NAME, abandoned));
    }

    @Test
    @DisplayName("O2: a store with only read, create and replace cannot list")
    void cannotListByDefault() {
        assertThat(directory.listing()).isEmpty();
    }

    @Test
    @DisplayName("G11: under onErrorContinue, a failed write is an error")
    void reportsAFailedWriteUnderOnErrorContinue() {
        LockDirectory failing = operator(write -> write.map(written -> {
            throw new LockBackendException(NAME, Kind.UNKNOWN, "no reply came", null);
        }));

        assertThatThrownBy(() -> get(failing.revoke(NAME, held()).onErrorContinue((e, value) -> {})))
                .hasMessageContaining("no reply came");
    }
}
