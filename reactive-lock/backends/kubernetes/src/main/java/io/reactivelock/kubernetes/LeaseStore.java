package io.reactivelock.kubernetes;

import com.grack.nanojson.JsonObject;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.record.LockRecord;
import io.reactivelock.record.RecordAge;
import io.reactivelock.record.RecordListing;
import io.reactivelock.record.RecordStore;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Keeps the record and the note of each lock in one Lease, and changes either by compare-and-set. */
final class LeaseStore implements RecordStore {
    private static final int RECENT_LEASES = 1_000;
    private static final int DELETIONS_PER_STEP = 100;

    /** A change of the Lease's other parts, such as its note or labels, defeats a write without ending it. */
    private static final int TRIES = 16;

    private final LeaseApi api;
    private final String instance;
    final boolean trustRecordAge;
    private final VersionTokens tokens = new VersionTokens();
    private final FirstSweep firstSweep = new FirstSweep(Mono.defer(() -> deleteUnused("", LeaseObject.RETENTION)));
    private volatile Scheduler clock = Schedulers.parallel();

    /** The last known state of recent Leases. It saves the read before a write, and may be out of date. */
    private final Map<String, LeaseObject> recent = Collections.synchronizedMap(new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, LeaseObject> eldest) {
            return size() > RECENT_LEASES;
        }
    });

    LeaseStore(LeaseApi api, String instance, boolean trustRecordAge) {
        this.api = api;
        this.instance = instance;
        this.trustRecordAge = trustRecordAge;
    }

    /** Sets the source of the dates in the spec. They can only contradict the server's, and so lengthen a wait. */
    void dateBy(Scheduler clientsScheduler) {
        clock = clientsScheduler;
    }

    private Instant date() {
        return Instant.ofEpochMilli(clock.now(TimeUnit.MILLISECONDS));
    }

    @Override
    public Mono<LockRecord> read(String name) {
        return get(name).map(lease -> lease.record(name)).onErrorStop(); // G11
    }

    /** Sends no request: the reply with this record has the dates. */
    @Override
    public Mono<RecordAge> age(String name, LockRecord record) {
        return Mono.fromSupplier(() -> recent.get(name))
                .switchIfEmpty(get(name))
                .flatMap(lease -> Mono.justOrEmpty(
                        lease.usableRecord().equals(Optional.of(record))
                                ? lease.age(date())
                                : Optional.of(RecordAge.ZERO)));
    }

    @Override
    public long tokenFloor() {
        return tokens.floor();
    }

    int tokensPerGrant() {
        return tokens.perGrant();
    }

    /** The first token derives from the resourceVersion, which only a stored Lease has. */
    @Override
    public Mono<LockRecord> initialize(String name) {
        return createBlank(name).map(lease -> lease.record(name)).onErrorStop(); // G11
    }

    @Override
    public Mono<Boolean> create(String name, LockRecord record) {
        return api.create(name, LeaseObject.blank(name).withRecord(name, record, instance, date()))
                .hasElement();
    }

    @Override
    public Mono<Boolean> replace(String name, LockRecord expected, LockRecord next) {
        Function<LeaseObject, Optional<JsonObject>> rule = lease -> lease.usableRecord()
                .filter(expected::equals)
                .filter(same -> !repeatsTokens(lease, expected, next))
                .map(same -> lease.withRecord(name, next, instance, date()));
        Mono<LeaseObject> known = Mono.fromSupplier(() -> recent.get(name))
                .filter(lease -> lease.usableRecord().equals(Optional.of(expected)));
        return change(name, known.switchIfEmpty(get(name)), rule, TRIES);
    }

    /** A Lease from a backup can have the expected record again, although later grants have come in between. */
    private static boolean repeatsTokens(LeaseObject lease, LockRecord expected, LockRecord next) {
        return next.token() > expected.lastToken() && next.token() <= VersionTokens.floorOf(lease.version());
    }

    /** Writes what the rule makes of the Lease. Returns false if the rule refuses, or the Lease is missing. */
    private Mono<Boolean> change(
            String name, Mono<LeaseObject> current, Function<LeaseObject, Optional<JsonObject>> rule, int tries) {
        Mono<Boolean> again = tries == 1
                ? Mono.error(() -> new LockBackendException(
                        name,
                        Kind.UNKNOWN,
                        "the Lease changed during each of " + TRIES + " tries; repeat the call",
                        null))
                // A proxy may have sent the write twice, so a conflict does not prove that it had no effect.
                : Mono.defer(() -> change(name, get(name), rule, tries - 1))
                        .onErrorMap(LockBackendException.class, LockBackendException::asUnknown);
        return current.flatMap(lease -> Mono.justOrEmpty(rule.apply(lease)))
                .flatMap(next -> remembered(name, api.update(name, next))
                        .map(written -> true)
                        .switchIfEmpty(again))
                .defaultIfEmpty(false)
                .onErrorStop(); // G11
    }

    private Mono<LeaseObject> get(String name) {
        return remembered(name, api.get(name));
    }

    private Mono<LeaseObject> createBlank(String name) {
        return remembered(name, api.create(name, LeaseObject.blank(name).json()))
                .doOnNext(created -> firstSweep.startOnce())
                .switchIfEmpty(get(name))
                .switchIfEmpty(Mono.error(() -> new LockBackendException(
                        name, Kind.TRANSIENT, "the Lease was deleted just now; repeat the call", null)));
    }

    private Mono<LeaseObject> remembered(String name, Mono<LeaseObject> request) {
        return request.doOnNext(lease -> {
            tokens.see(lease.version());
            recent.put(name, lease);
        });
    }

    Mono<Void> close() {
        return firstSweep.end();
    }

    @Override
    public Optional<RecordListing> listing() {
        return Optional.of(this::list);
    }

    private Mono<RecordListing.Page> list(String prefix, @Nullable String cursor) {
        return api.list(cursor).map(page -> {
            Map<String, LockRecord> records = new HashMap<>();
            for (LeaseObject lease : page.leases()) {
                lease.lockName()
                        .filter(name -> name.startsWith(prefix))
                        .ifPresent(name -> lease.usableRecord().ifPresent(record -> records.put(name, record)));
            }
            return new RecordListing.Page(records, page.next());
        });
    }

    /** Deletes some unused Leases, each only if it is still unchanged, and returns whether there may be more. */
    Mono<Boolean> deleteUnused(String prefix, Duration unused) {
        return api.list(null)
                .expand(page -> page.next() == null ? Mono.empty() : api.list(page.next()))
                .concatMapIterable(LeaseApi.Page::leases, 1)
                .filter(lease ->
                        lease.lockName().filter(name -> name.startsWith(prefix)).isPresent())
                .filter(lease -> lease.isUnusedFor(unused, date(), trustsAgeOf(lease)))
                .take(DELETIONS_PER_STEP)
                .concatMap(lease -> api.delete(lease.lockName().orElseThrow(), lease.preconditions())
                        .thenReturn(lease))
                .count()
                .map(deleted -> deleted == DELETIONS_PER_STEP);
    }

    /** A lock that this client has used is left to its watch, which may have seen a renewal just now. (H20) */
    private boolean trustsAgeOf(LeaseObject lease) {
        return trustRecordAge && !recent.containsKey(lease.lockName().orElseThrow());
    }

    /** The notes, which share the Lease of their lock, so that one read finds the leader of any program. */
    final class Notes implements LockNotes {
        @Override
        public Mono<LockNote> read(String name) {
            return get(name)
                    .flatMap(lease ->
                            Mono.justOrEmpty(lease.noteOfForeignHolder().or(lease::note)))
                    .onErrorStop(); // G11
        }

        @Override
        public Mono<Boolean> write(String name, long token, String text, Duration kept) {
            Function<LeaseObject, Optional<JsonObject>> rule = lease -> {
                Optional<LockNote> old = lease.note().filter(note -> note.token() >= token);
                LockNote note = new LockNote(token, old.map(LockNote::since).orElseGet(() -> date()), text);
                return old.filter(later -> later.token() > token).isPresent()
                        ? Optional.empty()
                        : Optional.of(lease.withNote(name, note, kept));
            };
            return change(name, get(name).switchIfEmpty(createBlank(name)), rule, TRIES);
        }
    }
}
