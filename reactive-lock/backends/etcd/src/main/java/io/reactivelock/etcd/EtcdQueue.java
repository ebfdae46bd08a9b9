package io.reactivelock.etcd;

import io.reactivelock.Holder;
import io.reactivelock.shared.internal.SignalSubscribers;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The waiters of this client. Each watches the entry before its own, so a release wakes only one waiter. That waiter
 * reads the queue, and either has its turn or watches its new predecessor.
 *
 * <p>A waiter's etcd lease lasts a few check intervals, which limits the delay that a dead waiter causes.
 */
final class EtcdQueue {
    /** A waiter loses its place after this many missed checks. */
    private static final int SILENT_CHECKS = 3;

    /** A waiter this many places further back checks half as often. */
    private static final int PLACES = 8;

    private final LockEntries entries;
    private final LeasePool leases;
    private final EtcdGrants grants;
    private final SignalSubscribers<WaitSignal> signals = new SignalSubscribers<>();
    private final Map<Holder, Waiter> waiters = new ConcurrentHashMap<>();

    /**
     * @param before the holder of the preceding entry
     * @param watch the watch on that entry
     */
    private record Waiter(Holder before, Disposable watch) {}

    EtcdQueue(LockEntries entries, LeasePool leases, EtcdGrants grants) {
        this.entries = entries;
        this.leases = leases;
        this.grants = grants;
    }

    Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        String name = command.name();
        Holder holder = command.holder();
        return Mono.defer(() -> waiters.containsKey(holder)
                        ? entries.read(name)
                        : entries.enterFree(name, holder, command.leaseTime()))
                .flatMap(state -> state.placeOf(holder) >= 0
                        ? Mono.just(state)
                        : entries.enterLast(
                                name,
                                holder,
                                silence(checkInterval, state.entries().size())))
                .flatMap(state -> {
                    if (state.isHeldBy(holder)) {
                        forget(holder);
                        return grants.granted(state, command);
                    }
                    if (state.placeOf(holder) < 0) {
                        // The holder's revoked entry still occupies its key. (O3)
                        forget(holder);
                        return Mono.just(new AttemptResult.Busy(state.remaining()));
                    }
                    awaitTurn(state, holder);
                    return queued(state, holder, checkInterval);
                });
    }

    private Mono<AttemptResult> queued(LockState state, Holder holder, Duration checkInterval) {
        int place = state.placeOf(holder);
        Mono<AttemptResult> queued =
                Mono.just(new AttemptResult.Queued(state.remaining(), checkAfter(checkInterval, place), null));
        return state.justWritten()
                ? queued
                : leases.renew(state.name(), state.entries().get(place)).then(queued);
    }

    private static Duration checkAfter(Duration checkInterval, int place) {
        return checkInterval.multipliedBy(PLACES + place).dividedBy(PLACES);
    }

    private static Duration silence(Duration checkInterval, int place) {
        return checkAfter(checkInterval, place).multipliedBy(SILENT_CHECKS);
    }

    /** Watches the entry before the waiter's own. */
    private void awaitTurn(LockState state, Holder holder) {
        LockEntry before = state.entries().get(state.placeOf(holder) - 1);
        waiters.compute(holder, (same, last) -> {
            if (last != null && last.before.equals(before.holder())) {
                return last;
            }
            if (last != null) {
                last.watch.dispose();
            }
            return new Waiter(before.holder(), entries.watch(state, before, gone -> moveUp(state.name(), holder)));
        });
    }

    /** Handles the deletion of the waiter's predecessor. */
    private void moveUp(String name, Holder holder) {
        if (waiters.containsKey(holder)) {
            entries.read(name).subscribe(state -> look(state, holder), e -> signals.emit(new WaitSignal.Turn(holder)));
        }
    }

    private void look(LockState state, Holder holder) {
        if (state.placeOf(holder) > 0) {
            awaitTurn(state, holder);
        } else if (forget(holder) && state.isHeldBy(holder)) {
            boolean needsRaise = state.raised() >= state.entries().get(0).token();
            signals.emit(needsRaise ? new WaitSignal.Turn(holder) : new WaitSignal.HandOff(holder));
        }
    }

    Mono<Void> leave(String name, Holder holder) {
        return Mono.defer(() -> {
            forget(holder);
            return entries.remove(name, holder);
        });
    }

    private boolean forget(Holder holder) {
        Waiter waiter = waiters.remove(holder);
        if (waiter != null) {
            waiter.watch.dispose();
        }
        return waiter != null;
    }

    Flux<WaitSignal> signals() {
        return signals.flux(List.of(new WaitSignal.Recheck()));
    }
}
