package io.reactivelock.record;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.Loggers;

/**
 * A lock backend for any store that can compare and set a record. The store needs no expiry, session or clock.
 *
 * <p>Each renewal changes the record. A waiter replaces a record after seeing it unchanged for a whole lease time on
 * its own monotonic clock. The holder counts from before its write and the waiter from after its read, so the holder's
 * lease ends first, regardless of wall clocks and pauses.
 *
 * <p>A client that finds a held record asks the store for its {@link RecordStore#age age}, and counts that time too,
 * less five seconds for differing clocks. If the store cannot tell, the client logs a warning, and a dead holder
 * delays it by a whole lease time from its first read. A running client frees its own expired locks, and keeps watching
 * other held locks in the background.
 *
 * <p>The age depends on wall clocks, so clock skew can end a lease early; see {@link RecordAge}. A client ignores the
 * age if it has seen the record change within the last lease time, or if {@code trustRecordAge} is false.
 *
 * <p>Thread-safe. Create one backend per client; several processes share the store. Closing the backend leaves the
 * store open. See {@code docs/stores/records.md} for limits and costs.
 */
public final class RecordLockBackend implements LockBackend {
    private static final LeaseTimes LEASE_TIMES =
            new LeaseTimes(Duration.ofMillis(10), Duration.ofDays(365), Duration.ofMillis(1));
    private static final int RENEWALS_AT_A_TIME = 64;

    private final RecordStore store;
    private final Consistency consistency;
    private final LockDirectory directory;
    private final WatchedRecords watched = new WatchedRecords(this::free);
    private final RecordAges ages;
    private final boolean trustRecordAge;

    /**
     * The effect of a request on the current record.
     *
     * @param record the replacement, or null to keep the current record
     * @param answer the request's result, valid once the replacement is written
     */
    private record Change<T>(@Nullable LockRecord record, T answer) {}

    private record Write(LockRecord expected, LockRecord next) {}

    /**
     * Creates a backend that trusts the age of a record.
     *
     * @param store the store of the records; the backend does not close it
     * @param consistency the store's guarantee when its servers fail
     */
    public RecordLockBackend(RecordStore store, Consistency consistency) {
        this(store, consistency, true);
    }

    /**
     * Creates a backend on the given store.
     *
     * @param store the store of the records; the backend does not close it
     * @param consistency the store's guarantee when its servers fail
     * @param trustRecordAge false to ignore wall clocks. The backend then takes an expired lock only after watching it
     *     for a whole lease time, which a process that tries once never does
     */
    public RecordLockBackend(RecordStore store, Consistency consistency, boolean trustRecordAge) {
        this.trustRecordAge = trustRecordAge;
        this.store = Objects.requireNonNull(store, "store");
        this.consistency = Objects.requireNonNull(consistency, "consistency");
        this.directory = new RecordDirectory(store);
        this.ages = new RecordAges(store, watched, Loggers.getLogger(RecordLockBackend.class));
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return change(command.name(), seen -> acquire(seen, command));
    }

    private Change<AttemptResult> acquire(WatchedRecord seen, AcquireCommand command) {
        long millis = millis(command.leaseTime());
        LockRecord record = seen.record();
        if (!record.isHeldBy(command.holder()) && !seen.isFree()) {
            return new Change<>(null, new AttemptResult.Busy(seen.remaining()));
        }
        LockRecord granted = record.isHeldBy(command.holder())
                ? record.renewed(millis)
                : record.grantedTo(command, millis, store.tokenFloor());
        return new Change<>(granted, granted.grant());
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return Flux.fromIterable(renewals)
                .flatMapDelayError(
                        renewal -> change(renewal.name(), seen -> renew(seen.record(), renewal)), RENEWALS_AT_A_TIME, 1)
                // several failures come as one exception of Reactor's
                .onErrorMap(e -> Exceptions.unwrapMultiple(e).get(0));
    }

    private static Change<RenewalResult> renew(LockRecord record, Renewal renewal) {
        Holder holder = renewal.holder();
        if (!record.isHeldBy(holder)) {
            return new Change<>(null, new RenewalResult.Lost(holder));
        }
        LockRecord renewed = record.renewed(millis(renewal.leaseTime()));
        return new Change<>(renewed, new RenewalResult.Renewed(holder, Duration.ofMillis(renewed.leaseMillis())));
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return change(name, seen -> release(seen, holder));
    }

    private static Change<Boolean> release(WatchedRecord seen, Holder holder) {
        LockRecord record = seen.record();
        if (record.isHeldBy(holder)) {
            return new Change<>(record.released(), true);
        }
        if (holder.equals(record.releasedBy())) {
            return new Change<>(null, true);
        }
        // an attempt of this holder may still be in flight: a new version makes its compare-and-set fail (A3)
        return new Change<>(seen.isFree() ? record.freed() : null, false);
    }

    /**
     * Tries the cached record first, which saves a read. A compare-and-set verifies the cached record, but a result
     * that writes nothing needs a fresh read.
     */
    private <T> Mono<T> change(String name, Function<WatchedRecord, Change<T>> rule) {
        return Mono.defer(() -> {
            WatchedRecord last = watched.last(name);
            Change<T> change = last == null ? null : rule.apply(last);
            return last == null || change == null || change.record == null || isMissing(last.record())
                    ? look(name, null, rule)
                    : replace(name, last.record(), change.record, change.answer, rule);
        });
    }

    private <T> Mono<T> look(String name, @Nullable Write refused, Function<WatchedRecord, Change<T>> rule) {
        return store.read(name).defaultIfEmpty(LockRecord.NONE).flatMap(record -> {
            if (refused != null && record.equals(refused.expected) && !isBelowTheFloor(refused)) {
                return Mono.error(new LockBackendException(
                        name, Kind.UNKNOWN, "the last change of the record is not committed yet; try again", null));
            }
            boolean writesFirst = isMissing(record) && rule.apply(watched.see(name, record)).record != null;
            Mono<LockRecord> first = writesFirst ? store.initialize(name) : Mono.empty();
            return first.defaultIfEmpty(record).flatMap(current -> apply(name, current, rule));
        });
    }

    private <T> Mono<T> apply(String name, LockRecord record, Function<WatchedRecord, Change<T>> rule) {
        WatchedRecord seen = watched.see(name, record);
        Change<T> change = rule.apply(seen);
        return trustRecordAge && change.answer instanceof AttemptResult.Busy && !seen.isDated()
                ? ages.date(name, seen).flatMap(dated -> carryOut(name, record, rule.apply(dated), rule))
                : carryOut(name, record, change, rule);
    }

    private <T> Mono<T> carryOut(
            String name, LockRecord record, Change<T> change, Function<WatchedRecord, Change<T>> rule) {
        return change.record == null
                ? Mono.just(change.answer)
                : replace(name, record, change.record, change.answer, rule);
    }

    /** Returns whether the write was a new grant, whose token the store's floor has reached since. */
    private boolean isBelowTheFloor(Write write) {
        return write.next.token() > write.expected.lastToken() && write.next.token() <= store.tokenFloor();
    }

    private static boolean isMissing(LockRecord record) {
        return record.equals(LockRecord.NONE);
    }

    /**
     * Reads again after a conflict, which comes from another client or from this write with a lost reply. The outcome
     * is unknown until a read has told which. (A12)
     */
    private <T> Mono<T> replace(
            String name, LockRecord expected, LockRecord next, T answer, Function<WatchedRecord, Change<T>> rule) {
        return write(name, expected, next).flatMap(written -> {
            if (!written) {
                return look(name, new Write(expected, next), rule)
                        .onErrorMap(LockBackendException.class, e -> LockRecord.isFaultOfRecord(e) ? e : e.asUnknown());
            }
            watched.wrote(name, next);
            return Mono.just(answer);
        });
    }

    private Mono<Boolean> write(String name, LockRecord expected, LockRecord next) {
        return isMissing(expected) ? store.create(name, next) : store.replace(name, expected, next);
    }

    private void free(String name, LockRecord abandoned) {
        // a failure only costs the next waiter another lease time; an exception must not stop the watch of other locks
        Mono.defer(() -> write(name, abandoned, abandoned.freed())).subscribe(freed -> {}, e -> {});
    }

    private static long millis(Duration leaseTime) {
        return LEASE_TIMES.roundUp(leaseTime).toMillis();
    }

    /**
     * {@return the holders of all clients} The directory can list if the {@link RecordStore#listing() store} can. A
     * record has no expiry: its remaining time is the whole lease time, and a dead holder appears until a client frees
     * its lock.
     */
    @Override
    public Optional<LockDirectory> directory() {
        return Optional.of(directory);
    }

    @Override
    public Consistency consistency() {
        return consistency;
    }

    @Override
    public LeaseTimes leaseTimes() {
        return LEASE_TIMES;
    }

    @Override
    public void start(Scheduler scheduler) {
        watched.use(scheduler);
    }

    /** Reads one record to check that the store is reachable. */
    @Override
    public Mono<Void> ping() {
        return store.read("ping").then();
    }

    /** Stops watching records. The store stays open. */
    @Override
    public Mono<Void> close() {
        return Mono.fromRunnable(watched::close);
    }
}
