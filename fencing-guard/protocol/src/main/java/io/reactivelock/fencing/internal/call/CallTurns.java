package io.reactivelock.fencing.internal.call;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.internal.turns.TurnWork;
import io.reactivelock.shared.internal.tokens.KnownTokens;
import io.reactivelock.shared.internal.tokens.KnownTurns;
import io.reactivelock.shared.internal.tokens.TurnState;
import io.reactivelock.sql.internal.ConnectionTemplate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * Keeps later nested calls of a reentrant lock from starting while the guard writes on a connection of its own. Nested
 * calls share one token, so the fence cannot order them. Instead, each has a <em>turn</em>, its exclusive use of the
 * lock. {@code SqlGuard} puts this immutable record into the Context, and {@link CallRunner} applies it. (A19)
 *
 * @param operation the id of a write that happens at most once, whose retry can settle an unknown outcome
 */
public record CallTurns(List<TurnState> turns, @Nullable String operation) {

    /** Adds the turns of the tokens to the Context of a call, where {@link #in} finds them. */
    public static <T> Mono<T> mark(
            Mono<T> call, Collection<FencingToken> tokens, @Nullable String operation, ContextView context) {
        List<TurnState> turns = new ArrayList<>(0);
        for (FencingToken token : tokens) {
            turns.addAll(KnownTurns.of(token, context));
        }
        return turns.isEmpty()
                ? call
                : call.contextWrite(own -> own.put(CallTurns.class, new CallTurns(turns, operation)));
    }

    /**
     * Returns the marked turns and those of the fenced leases, or null if there are none. */
    static @Nullable CallTurns in(ContextView context) {
        CallTurns marked = context.getOrDefault(CallTurns.class, null);
        List<TurnState> around = ConnectionTemplate.isExempt(context) ? List.of() : KnownTurns.in(context);
        if (around.isEmpty()) {
            return marked;
        }
        List<TurnState> all = new ArrayList<>(marked == null ? List.of() : marked.turns);
        around.stream().filter(turn -> KnownTokens.isFenced(turn.token())).forEach(all::add);
        return all.isEmpty() ? null : new CallTurns(all, marked == null ? null : marked.operation);
    }

    /**
     * Delays later turns until the use of a connection has ended. That use is never cancelled. It fails without
     * starting if a turn may no longer write, and an unknown outcome fails later turns.
     */
    <T> Mono<T> around(Mono<T> use) {
        TurnWork work = new TurnWork(operation);
        return work.around(turns, use.doOnSuccess(committed -> work.noteCommit()));
    }

    /** Fails a transaction before its commit, if one of the turns may no longer write when the work ends. */
    <T> Mono<T> requireCurrentAfter(Mono<T> work) {
        return work.doOnSuccess(done -> turns.forEach(TurnWork::requireCurrent));
    }

    /** Runs a check in a transaction that the caller ends. The next turn's advance waits for that end. */
    public static Mono<Void> aroundCheck(
            List<TurnState> turns, Object fence, @Nullable Thread owner, Mono<Void> check) {
        return Mono.using(
                () -> new TurnWork(null),
                work -> {
                    for (TurnState turn : turns) {
                        work.hold(turn, null);
                        turn.noteUnwatched(fence, owner);
                    }
                    return check;
                },
                TurnWork::end);
    }
}
