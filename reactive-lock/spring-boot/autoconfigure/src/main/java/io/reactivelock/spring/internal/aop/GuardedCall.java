package io.reactivelock.spring.internal.aop;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.internal.locking.GuardedLocking;
import io.reactivelock.fencing.internal.locking.GuardedLocking.Locks;
import io.reactivelock.fencing.internal.locking.LockFence;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Runs one call of a reactive method in the guard's lock sequence.
 *
 * @param limit adjusts each request, as a job does
 * @param opensFor whether the method starts with a transaction whose begin can carry a guard's advances
 */
record GuardedCall(
        InvocationLocks<ReactiveLockExecutor> locks,
        boolean isMultiValue,
        UnaryOperator<LockRequest> limit,
        Predicate<Object> opensFor) {
    /** Starts again if the guard's schema was gone, unless the method may have run. */
    Flux<Object> run(Supplier<Publisher<Object>> method) {
        return attempt(
                method,
                (error, hasBegun) -> isRepairable(error) && !hasBegun
                        ? attempt(method, (second, hasRun) -> Flux.error(second))
                        : Flux.error(error));
    }

    private boolean isRepairable(Throwable error) {
        return IntStream.range(0, locks.size())
                .anyMatch(i -> locks.executor(i).isRepairable().test(error));
    }

    private Flux<Object> attempt(Supplier<Publisher<Object>> method, GuardedLocking.Recovery<Object> recovery) {
        return guards().flatMapMany(guards -> {
            List<GuardedLocking.Step<Object>> steps = new ArrayList<>(locks.size());
            boolean opens = true;
            for (Optional<FencingGuard> guard : guards) {
                steps.add(step(steps.size(), guard));
                opens = opens && guard.map(opensFor::test).orElse(true);
            }
            return GuardedLocking.recovering(steps, opens, _ -> method.get(), recovery);
        });
    }

    private Mono<List<Optional<FencingGuard>>> guards() {
        return locks.size() == 1
                ? locks.executor(0).guard().singleOptional().map(List::of)
                : Flux.range(0, locks.size())
                        .concatMap(i -> locks.executor(i).guard().singleOptional())
                        .collectList();
    }

    private GuardedLocking.Step<Object> step(int index, Optional<FencingGuard> guard) {
        LockClient client = locks.executor(index).locks();
        Locks<Object> adapted = isMultiValue ? Locks.ofMany(client) : Locks.of(client);
        return new GuardedLocking.Step<>(
                limit.apply(locks.original(index)),
                (request, work) -> adapted.withLock(locks.afterWaiting(index, request), work),
                guard.map(LockFence::of).orElse(null));
    }
}
