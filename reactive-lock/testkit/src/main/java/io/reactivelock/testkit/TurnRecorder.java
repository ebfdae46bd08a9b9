package io.reactivelock.testkit;

import io.reactivelock.Holder;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.spi.WaitSignal.Contended;
import io.reactivelock.spi.WaitSignal.HandOff;
import io.reactivelock.spi.WaitSignal.Recheck;
import io.reactivelock.spi.WaitSignal.Turn;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.ConnectableFlux;

/**
 * A recorder of a queue's signals. The constructor waits until the subscription is active on the server. Each test uses
 * its own holders, so concurrent tests on one backend can tell their signals apart.
 */
final class TurnRecorder implements AutoCloseable {
    private final ContractTime time;
    private final ConnectableFlux<WaitSignal> signals;
    private final List<Holder> seen = new CopyOnWriteArrayList<>();
    private final Disposable subscription;

    TurnRecorder(WaitQueue queue, ContractTime time) {
        this.time = time;
        // record before emitting, so that a turn is in the list when await returns
        signals = queue.signals().doOnNext(this::note).replay();
        subscription = signals.connect();
        time.await(signals.ofType(Recheck.class).next());
    }

    private void note(WaitSignal signal) {
        Holder called = calledBy(signal);
        if (called != null) {
            seen.add(called);
        }
    }

    void await(Holder holder) {
        awaitAny(List.of(holder));
    }

    void awaitAny(List<Holder> holders) {
        time.await(signals.mapNotNull(TurnRecorder::calledBy)
                .filter(holders::contains)
                .next());
    }

    /** Waits until the holder, or its whole client, is told to enqueue again. Ignores the initial recheck. */
    void awaitRecall(Holder holder) {
        time.await(signals.skip(1)
                .filter(signal -> signal instanceof Recheck || holder.equals(calledBy(signal)))
                .next());
    }

    void awaitContended(Holder holder) {
        time.await(signals.filter(new Contended(holder)::equals).next());
    }

    private static @Nullable Holder calledBy(WaitSignal signal) {
        if (signal instanceof HandOff handOff) {
            return handOff.holder();
        }
        return signal instanceof Turn turn ? turn.holder() : null;
    }

    /** Returns the recorded turns of the given holders, in signal order and including repeats. */
    List<Holder> seenOf(Holder... holders) {
        return seen.stream().filter(Set.of(holders)::contains).toList();
    }

    @Override
    public void close() {
        subscription.dispose();
    }
}
