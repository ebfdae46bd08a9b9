package io.reactivelock.etcd;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;

/**
 * Deletes this client's entries when their lease time ends. An entry's etcd lease counts in whole seconds and expires
 * up to three seconds late, so it is only the fallback for a dead client.
 *
 * <p>A renewal that overlaps the deletion can still report success. The lock client ignores that reply, because the
 * lease's validity has already ended. (B1, B2)
 */
final class EntryEnds {
    private final LockEntries entries;
    private final ClientClock clock;

    /** One timer per holder. A new timer replaces the previous one. */
    private final Map<Holder, Disposable> timers = new ConcurrentHashMap<>();

    EntryEnds(LockEntries entries, ClientClock clock) {
        this.entries = entries;
        this.clock = clock;
    }

    void answered(AcquireCommand command, AttemptResult result) {
        if (result instanceof AttemptResult.Granted granted) {
            endAfter(granted.leaseTime(), command.name(), command.holder());
        }
    }

    /** Deletes the holder's entry after the lease time, unless this method is called again first. */
    void endAfter(Duration leaseTime, String name, Holder holder) {
        Disposable.Swap timer = Disposables.swap();
        Disposable earlier = timers.put(holder, timer);
        if (earlier != null) {
            earlier.dispose();
        }
        timer.update(Mono.delay(leaseTime, clock.scheduler())
                .filter(over -> timers.remove(holder, timer))
                .flatMap(over -> entries.remove(name, holder))
                .subscribe(removed -> {}, failed -> {})); // On failure, the entry expires with its etcd lease.
    }

    /** Cancels the timer of a holder that releases or leaves. */
    void forget(Holder holder) {
        Disposable timer = timers.remove(holder);
        if (timer != null) {
            timer.dispose();
        }
    }

    void close() {
        timers.keySet().forEach(this::forget);
    }
}
