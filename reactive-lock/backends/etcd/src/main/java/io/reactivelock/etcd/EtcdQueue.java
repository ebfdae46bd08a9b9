package io.reactivelock.etcd;

import io.etcd.jetcd.api.KeyValue;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The waiters of this client. Each watches the entry before its own, so a release wakes only one waiter. If the deleted
 * entry was the holder's, the event grants the lock. Otherwise the waiter reads the queue to find its new predecessor.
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
    private final ClientClock clock;
    private final SignalHub<WaitSignal> signals = new SignalHub<>();
    private final Map<Holder, Waiter> waiters = new ConcurrentHashMap<>();

    /**
     * @param command the waiter's latest request
     * @param seen the state of the lock at the waiter's last read
     * @param watch the watch on the preceding entry
     */
    private record Waiter(AcquireCommand command, LockState seen, Disposable watch) {
        LockEntry before() {
            return seen.entries().get(seen.placeOf(command.holder()) - 1);
        }
    }

    EtcdQueue(LockEntries entries, LeasePool leases, EtcdGrants grants, ClientClock clock) {
        this.entries = entries;
        this.leases = leases;
        this.grants = grants;
        this.clock = clock;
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
                    awaitTurn(state, command);
                    return queued(state, holder, checkInterval);
                });
    }

    private Mono<AttemptResult> queued(LockState state, Holder holder, Duration checkInterval) {
        int place = state.placeOf(holder);
        Mono<AttemptResult> queued = Mono.fromSupplier(() -> new AttemptResult.Queued(
                state.remaining(), checkAfter(checkInterval, place), Duration.ofNanos(clock.nanos())));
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
    private void awaitTurn(LockState state, AcquireCommand command) {
        Holder holder = command.holder();
        LockEntry before = state.entries().get(state.placeOf(holder) - 1);
        waiters.compute(holder, (same, last) -> {
            if (last != null && last.before().holder().equals(before.holder())) {
                return new Waiter(command, state, last.watch);
            }
            if (last != null) {
                last.watch.dispose();
            }
            return new Waiter(command, state, entries.watch(state, before, gone -> moveUp(holder, gone)));
        });
    }

    /** Handles the deletion of the waiter's predecessor. */
    private void moveUp(Holder holder, KeyValue gone) {
        Waiter waiter = waiters.get(holder);
        if (waiter == null) {
            return;
        }
        if (waiter.seen.isHeldBy(waiter.before().holder()) && keptItsToken(waiter, gone)) {
            look(waiter.seen.withoutFirst(), waiter.command);
        } else {
            entries.read(waiter.command.name())
                    .subscribe(state -> look(state, waiter.command), e -> signals.tell(new WaitSignal.Turn(holder)));
        }
    }

    /**
     * Returns whether the deleted holder has left its token unchanged. A holder records a raised token in its own entry
     * too. Returns false if etcd has compacted that entry.
     */
    private static boolean keptItsToken(Waiter waiter, KeyValue gone) {
        return gone.getLease() != 0
                && LockEntry.of(waiter.command.name(), gone).raised()
                        == waiter.before().raised();
    }

    private void look(LockState state, AcquireCommand command) {
        if (state.placeOf(command.holder()) > 0) {
            awaitTurn(state, command);
        } else if (forget(command.holder()) && state.isHeldBy(command.holder())) {
            signals.tell(turn(state, command));
        }
    }

    /**
     * Returns a hand-off for the rest of the waiter's etcd lease. If the grant needs a write first, returns only a
     * turn.
     */
    private WaitSignal turn(LockState state, AcquireCommand command) {
        Holder holder = command.holder();
        long token = state.entries().get(0).token();
        Duration left = leases.left(holder);
        if (left.isNegative() || Math.max(state.raised(), command.tokenAbove()) >= token) {
            return new WaitSignal.Turn(holder);
        }
        return new WaitSignal.HandOff(
                holder,
                new AttemptResult.Granted(token, 1, state.entries().size() > 1, left),
                Duration.ofNanos(clock.nanos()));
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
        return signals.flux().mergeWith(Mono.just(new WaitSignal.Recheck()));
    }
}
