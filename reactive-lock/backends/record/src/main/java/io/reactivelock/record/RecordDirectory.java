package io.reactivelock.record;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import reactor.core.publisher.Mono;

/**
 * The operator's view of the records. It bypasses {@link WatchedRecords}, because a watch frees abandoned locks (O1).
 *
 * <p>A revocation is an ordinary change of the record, so clients need not know about it: the compare-and-set with
 * their cached record fails, they read again, and their watch starts anew (H10).
 */
final class RecordDirectory implements LockDirectory {
    /** Each renewal of the holder can defeat one compare-and-set. */
    static final int TRIES = 16;

    private final RecordStore store;

    RecordDirectory(RecordStore store) {
        this.store = store;
    }

    @Override
    public Mono<ListedLock> inspect(String name) {
        return store.read(name)
                .flatMap(record -> Mono.justOrEmpty(lock(name, record)))
                .onErrorStop(); // G11
    }

    @Override
    public Optional<LockListing> listing() {
        return store.listing()
                .map(records -> (prefix, cursor) ->
                        records.list(prefix, cursor).map(RecordDirectory::page).onErrorStop()); // G11
    }

    private static ListedPage page(RecordListing.Page page) {
        List<ListedLock> locks = page.records().entrySet().stream()
                .flatMap(entry -> lock(entry.getKey(), entry.getValue()).stream())
                .toList();
        return new ListedPage(locks, page.next());
    }

    private static Optional<ListedLock> lock(String name, LockRecord record) {
        return hold(record).map(hold -> new ListedLock(name, 1, List.of(hold), 0, List.of()));
    }

    /** A record has no expiry, so the whole lease time is the only upper bound. */
    private static Optional<ListedHold> hold(LockRecord record) {
        Duration leaseTime = Duration.ofMillis(record.leaseMillis());
        return Optional.ofNullable(record.holder())
                .map(holder -> new ListedHold(holder, 1, record.lastToken(), leaseTime, null));
    }

    @Override
    public Mono<Boolean> revoke(String name, ListedHold hold) {
        Holder standIn = hold.standIn();
        return change(name, hold, record -> record.isHeldBy(standIn) ? record : record.revoked(standIn), TRIES);
    }

    @Override
    public Mono<Void> release(String name, ListedHold hold) {
        return change(name, hold, record -> record.isHeldBy(hold.standIn()) ? record.freed() : record, TRIES)
                .then();
    }

    /** Applies the rule to the record of this grant. Returns false only if a read shows that the grant has ended. */
    private Mono<Boolean> change(String name, ListedHold hold, UnaryOperator<LockRecord> rule, int tries) {
        return store.read(name)
                .filter(record -> isOf(hold, record))
                .flatMap(record -> {
                    LockRecord next = rule.apply(record);
                    if (next.equals(record)) {
                        return Mono.just(true);
                    }
                    if (tries == 0) {
                        return Mono.error(contended(name));
                    }
                    return store.replace(name, record, next)
                            .filter(written -> written)
                            .switchIfEmpty(Mono.defer(() -> change(name, hold, rule, tries - 1)));
                })
                .defaultIfEmpty(false)
                .onErrorStop(); // G11
    }

    /** Returns whether the record has this grant, revoked or not. */
    private static boolean isOf(ListedHold hold, LockRecord record) {
        return hold(record)
                .filter(stored ->
                        stored.token() == hold.token() && stored.standIn().equals(hold.standIn()))
                .isPresent();
    }

    /** The outcome is unknown: a conflict can stem from the driver's own first try, which reads may not show yet. */
    private static LockBackendException contended(String name) {
        return new LockBackendException(
                name, Kind.UNKNOWN, "the record changed during each of " + TRIES + " tries; repeat the call", null);
    }
}
