package io.reactivelock.memory;

import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** The notes of the in-memory server. */
final class MemoryNotes implements LockNotes {
    private final Supplier<Scheduler> clock;

    /** Guarded by this. */
    private final Map<String, Entry> entries = new HashMap<>();

    private record Entry(LockNote note, long keptUntil) {}

    MemoryNotes(Supplier<Scheduler> clock) {
        this.clock = clock;
    }

    @Override
    public Mono<Boolean> write(String name, long token, String text, Duration kept) {
        return Mono.fromSupplier(() -> put(name, token, text, kept));
    }

    private synchronized boolean put(String name, long token, String text, Duration kept) {
        LockNote last = get(name);
        if (last != null && last.token() > token) {
            return false;
        }
        Instant since = last != null && last.token() == token
                ? last.since()
                : Instant.ofEpochMilli(clock.get().now(TimeUnit.MILLISECONDS));
        entries.put(name, new Entry(new LockNote(token, since, text), now() + kept.toNanos()));
        return true;
    }

    @Override
    public Mono<LockNote> read(String name) {
        return Mono.fromSupplier(() -> get(name));
    }

    private synchronized @Nullable LockNote get(String name) {
        Entry entry = entries.computeIfPresent(name, (_, kept) -> now() - kept.keptUntil < 0 ? kept : null);
        return entry == null ? null : entry.note;
    }

    synchronized void forget() {
        entries.clear();
    }

    private long now() {
        return clock.get().now(TimeUnit.NANOSECONDS);
    }
}
