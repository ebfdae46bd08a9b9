package io.reactivelock.command;

import io.reactivelock.command.terminal.Terminal;
import io.reactivelock.operate.LockOperations;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import java.time.Duration;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;

/**
 * A lock, or the permits of a name. A store keeps the two apart, so one name can have both.
 *
 * @param source the view of the store that can revoke this entry
 */
record FoundLock(LockOperations source, boolean isPermits, ListedLock lock) {
    static Flux<FoundLock> named(LockOperations operations, String name) {
        return inLocksAndPermits(operations, source -> source.inspect(name));
    }

    static Flux<FoundLock> startingWith(LockOperations operations, String prefix) {
        return inLocksAndPermits(operations, source -> source.list(prefix));
    }

    private static Flux<FoundLock> inLocksAndPermits(
            LockOperations locks, Function<LockOperations, Publisher<ListedLock>> query) {
        Flux<FoundLock> permits = locks.permits()
                .map(source -> Flux.from(query.apply(source)).map(lock -> new FoundLock(source, true, lock)))
                .orElse(Flux.empty());
        return Flux.from(query.apply(locks))
                .map(lock -> new FoundLock(locks, false, lock))
                .concatWith(permits);
    }

    /** The identity of an entry. */
    record Key(String name, boolean isPermits) {}

    /** Returns whether a guard can fence its holder off, which it cannot if several may hold the name. */
    boolean isGuarded() {
        return source.hasGuard() && !lock.isShared();
    }

    Key key() {
        return new Key(lock.name(), isPermits);
    }

    /** Returns the name for a terminal. */
    String title() {
        return Terminal.safe(lock.name()) + (isPermits ? " [permits]" : "");
    }

    /** Returns the age of the oldest grant, if the store records it. */
    Optional<Duration> heldFor() {
        return lock.holds().stream()
                .map(ListedHold::heldFor)
                .filter(Objects::nonNull)
                .max(Comparator.naturalOrder());
    }
}
