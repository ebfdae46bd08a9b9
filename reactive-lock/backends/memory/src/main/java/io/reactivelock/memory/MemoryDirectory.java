package io.reactivelock.memory;

import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The directory of the in-memory server. A pass lists the names in their order; the cursor is the last name read. */
final class MemoryDirectory implements LockDirectory, LockListing {
    private static final int STEP = 100;

    private final MemoryLocks locks;
    private final LongSupplier clock;

    MemoryDirectory(MemoryLocks locks, LongSupplier clock) {
        this.locks = locks;
        this.clock = clock;
    }

    @Override
    public Mono<ListedLock> inspect(String name) {
        return Mono.defer(() -> Mono.justOrEmpty(listed(name)));
    }

    @Override
    public Optional<LockListing> listing() {
        return Optional.of(this);
    }

    @Override
    public Mono<ListedPage> list(String prefix, @Nullable String cursor) {
        return Mono.fromSupplier(() -> {
            List<String> names = locks.names(prefix, cursor, STEP);
            return new ListedPage(
                    names.stream().flatMap(name -> listed(name).stream()).toList(),
                    names.size() == STEP ? names.get(STEP - 1) : null);
        });
    }

    @Override
    public Mono<Boolean> revoke(String name, ListedHold hold) {
        return Mono.fromSupplier(() -> locks.with(name, lock -> lock.revoke(hold, clock.getAsLong())));
    }

    @Override
    public Mono<Void> release(String name, ListedHold hold) {
        return Mono.fromRunnable(() -> locks.with(name, lock -> lock.release(hold.standIn(), clock.getAsLong())));
    }

    private Optional<ListedLock> listed(String name) {
        return locks.with(name, lock -> lock.listed(name, clock.getAsLong()));
    }
}
