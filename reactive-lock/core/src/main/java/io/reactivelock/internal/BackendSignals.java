package io.reactivelock.internal;

import io.reactivelock.Holder;
import io.reactivelock.spi.LossSignals;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Routes each signal of the backend to the lock whose seat or grant has the signal's holder. */
final class BackendSignals {
    /** With a heartbeat, a waiter asks this many times less often. (F12) */
    private static final int HEARTBEAT_SILENCE = 30;

    /** The time after which the first waiter in the backend's queue asks again without a signal. */
    final Duration checkInterval;

    private final Map<Holder, NamedLock> seats = new ConcurrentHashMap<>();
    private final Map<Holder, NamedLock> grants = new ConcurrentHashMap<>();
    private final @Nullable SignalStream<WaitSignal> waitSignals;
    private final @Nullable SignalStream<Holder> lossSignals;
    private final @Nullable QueueHeartbeat heartbeat;

    BackendSignals(@Nullable WaitQueue queue, @Nullable LossSignals losses, ClientRuntime runtime) {
        waitSignals = queue == null ? null : new SignalStream<>("wait signals", queue::signals, this::onWait, runtime);
        lossSignals = losses == null ? null : new SignalStream<>("loss signals", losses::losses, this::onLoss, runtime);
        Mono<Void> beat = queue == null ? null : queue.heartbeat().orElse(null);
        heartbeat = beat == null ? null : new QueueHeartbeat(beat, () -> !seats.isEmpty(), this::wakeAll, runtime);
        checkInterval = runtime.options.maxBackOff().multipliedBy(heartbeat == null ? 1 : HEARTBEAT_SILENCE);
    }

    void addSeat(Holder holder, NamedLock lock) {
        seats.put(holder, lock);
    }

    void removeSeat(Holder holder) {
        seats.remove(holder);
    }

    /** Watches a grant for its loss, and for other waiters if local hand-offs could starve them. (B7, F11) */
    void addGrant(Grant grant, NamedLock lock, Step step) {
        if (waitSignals != null && grant.hasSeveralTokens()) {
            grants.put(grant.holder, lock);
            step.send(waitSignals::listen);
        }
        if (lossSignals != null) {
            grants.put(grant.holder, lock);
            step.send(lossSignals::listen);
        }
    }

    void removeGrant(Holder holder) {
        grants.remove(holder);
    }

    /** Starts the signals and the heartbeat. A client that only finds free locks needs neither. */
    void listenForTurns() {
        if (waitSignals != null) {
            waitSignals.listen();
        }
        if (heartbeat != null) {
            heartbeat.start();
        }
    }

    private void onWait(WaitSignal signal) {
        switch (signal) {
            case WaitSignal.HandOff handOff -> route(seats, handOff.holder(), lock -> lock.onHandOff(handOff.holder()));
            case WaitSignal.Turn turn -> route(seats, turn.holder(), lock -> lock.onTurn(turn.holder()));
            case WaitSignal.Contended(Holder holder) -> {
                route(seats, holder, lock -> lock.onContended(holder));
                route(grants, holder, lock -> lock.onContended(holder));
            }
            default -> onHeartbeat(signal);
        }
    }

    private void onHeartbeat(WaitSignal signal) {
        if (heartbeat != null) {
            heartbeat.markHeard();
        }
        if (signal instanceof WaitSignal.Recheck) {
            wakeAll();
        }
    }

    private void onLoss(Holder holder) {
        route(grants, holder, lock -> lock.onTaken(holder));
    }

    private static void route(Map<Holder, NamedLock> locks, Holder holder, Consumer<NamedLock> event) {
        NamedLock lock = locks.get(holder);
        if (lock != null) {
            event.accept(lock);
        }
    }

    private void wakeAll() {
        seats.forEach((holder, lock) -> lock.onTurn(holder));
    }

    int size() {
        return seats.size() + grants.size();
    }

    void close() {
        if (waitSignals != null) {
            waitSignals.close();
        }
        if (lossSignals != null) {
            lossSignals.close();
        }
    }
}
