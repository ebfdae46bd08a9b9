package io.reactivelock.record;

import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Mono;
import reactor.util.Logger;

/**
 * Asks the store how old a held record is, because a client that has just found it cannot know whether its lease ended
 * long ago. If the store cannot tell, the lock counts as held, and a warning says that this is unproven. (H20)
 */
final class RecordAges {
    static final int WARNINGS_PER_HOUR = 100;

    private final Logger log;
    private final RecordStore store;
    private final WatchedRecords watched;

    // Guarded by this
    private final Set<String> warned = new HashSet<>();
    private long hourStart;

    RecordAges(RecordStore store, WatchedRecords watched, Logger log) {
        this.log = log;
        this.store = store;
        this.watched = watched;
    }

    /** Emits the watch with the time that the store vouches for. After a failure, the next attempt asks again. */
    Mono<WatchedRecord> date(String name, WatchedRecord seen) {
        return Mono.defer(() -> store.age(name, seen.record()))
                .switchIfEmpty(Mono.fromSupplier(() -> {
                    warn(name, seen, "the store has no date for its record");
                    return RecordAge.ZERO;
                }))
                .map(age -> {
                    boolean isOverByServer = seen.aged(age.byServer()).isFree();
                    WatchedRecord dated = watched.date(name, seen, age.shorter());
                    if (isOverByServer && !dated.isFree()) {
                        warn(name, seen, "the clocks of the server and the clients disagree about its age");
                    }
                    return dated;
                })
                .onErrorResume(failure -> {
                    warn(name, seen, "the store did not tell the age of its record (" + failure.getMessage() + ")");
                    return Mono.just(seen);
                });
    }

    private void warn(String name, WatchedRecord seen, String reason) {
        if (isFirstThisHour(name, seen.lookedAt())) {
            log.warn("Lock '" + name + "' counts as held, but its lease may have expired: " + reason
                    + ". A single try skips its work now. Only a client that runs for another "
                    + Texts.duration(Duration.ofMillis(seen.record().leaseMillis()))
                    + " can take the lock of a dead holder; see docs/stores/records.md#expired-locks");
        }
    }

    private synchronized boolean isFirstThisHour(String name, long now) {
        if (warned.isEmpty() || now - hourStart >= TimeUnit.HOURS.toNanos(1)) {
            warned.clear();
            hourStart = now;
        }
        return warned.size() < WARNINGS_PER_HOUR && warned.add(name);
    }
}
