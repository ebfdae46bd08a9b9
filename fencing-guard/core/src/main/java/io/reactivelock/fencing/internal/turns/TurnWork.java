package io.reactivelock.fencing.internal.turns;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.shared.internal.tokens.TurnState;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;

/**
 * One write or transaction in the turns of re-entries, from its admission until its outcome is known. It holds later
 * turns back meanwhile. Every guard reports through this class. Thread-safe. (A19)
 */
public final class TurnWork {
    private final Object operation;

    // Guarded by this
    private final Set<TurnState> turns = new HashSet<>();
    private final Map<TurnState, Runnable> holds = new HashMap<>();
    private boolean mayHaveCommitted;

    /** The Context entry with which a write that goes on learns of its subscriber's cancel. */
    private record Cancel(Sinks.Empty<Void> signal) {}

    /**
     * @param operation the id under which a later attempt can settle an unknown outcome, or null if none can
     */
    public TurnWork(@Nullable Object operation) {
        this.operation = Objects.requireNonNullElseGet(operation, Object::new);
    }

    /** Throws if no write of a turn may begin. Without the outer lock, the fence would refuse it in the same way. */
    public static void requireCurrent(TurnState turn) {
        String reason = turn.rejection();
        if (reason != null) {
            FencingToken token = turn.token();
            throw new StaleTokenException(String.valueOf(token.lock()), token.value(), token.value(), null)
                    .withAdvice(reason);
        }
    }

    /** Lets a turn learn of the outcome, without holding its successors back. */
    public synchronized void join(TurnState turn) {
        turns.add(turn);
    }

    /**
     * Admits a write, and holds the successors of its turn back until the {@link #end}.
     *
     * @param owner a thread whose own later turns need not wait
     * @throws StaleTokenException if the write comes too late
     */
    public synchronized void hold(TurnState turn, @Nullable Thread owner) {
        if (holds.computeIfAbsent(turn, first -> first.beginWrite(owner)) == null || !turns.add(turn)) {
            requireCurrent(turn);
        }
    }

    /** Notes a commit in a database with snapshots. (A20) */
    public synchronized void noteCommit() {
        mayHaveCommitted = true;
    }

    /** Fails all later turns, because the write could still commit behind their reads. */
    public synchronized void noteUnknown(Throwable outcome) {
        turns.forEach(turn -> turn.noteUnknown(operation, outcome));
    }

    /** Lets the next turn start. Further calls do nothing, unless another write was admitted meanwhile. */
    public void end() {
        List<Runnable> ends;
        synchronized (this) {
            if (mayHaveCommitted) {
                turns.forEach(TurnState::noteCommit);
            }
            ends = List.copyOf(holds.values());
            mayHaveCommitted = false;
            holds.clear();
            turns.clear();
        }
        ends.forEach(Runnable::run);
    }

    /** Runs one call, which nothing may cancel, and which signals only when it can have no further effect. */
    public <T> Mono<T> around(List<TurnState> of, Mono<T> call) {
        return Mono.defer(() -> {
                    of.forEach(turn -> hold(turn, null));
                    return call;
                })
                .doOnSuccess(value -> {
                    of.forEach(turn -> turn.noteKnown(operation));
                    end();
                })
                .doOnError(error -> {
                    if (error instanceof FencingGuardException failure && failure.isOutcomeUnknown()) {
                        noteUnknown(failure);
                    }
                    end();
                });
    }

    /** Runs a write to its end even after a cancel, because the next turn may read only after the store's reply. */
    public static <T> Mono<T> toItsEnd(List<TurnState> of, Mono<T> write) {
        return Mono.create(sink -> {
            Cancel cancel = new Cancel(Sinks.empty());
            AtomicBoolean isCancelled = new AtomicBoolean();
            sink.onCancel(() -> {
                isCancelled.set(true);
                cancel.signal().tryEmitError(new CancellationException("the subscriber has cancelled"));
            });
            if (!isCancelled.get()) {
                new TurnWork(null)
                        .around(of, write)
                        .singleOptional()
                        .subscribe(
                                value -> sink.success(value.orElse(null)),
                                error -> {
                                    if (!isCancelled.get()) {
                                        sink.error(error);
                                    }
                                },
                                null,
                                Context.of(sink.contextView()).put(Cancel.class, cancel));
            }
        });
    }

    /** Lets a cancel still stop a user's work inside a write of {@link #toItsEnd}. The work then fails. */
    public static <T> Mono<T> stoppable(Mono<T> work) {
        return Mono.deferContextual(context -> context.<Cancel>getOrEmpty(Cancel.class)
                .map(cancel -> Mono.firstWithSignal(cancel.signal().asMono().then(Mono.<T>empty()), work))
                .orElse(work));
    }
}
