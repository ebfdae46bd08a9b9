package io.reactivelock.spring.internal.aop;

import io.reactivelock.Lease;
import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.spring.internal.OptionalClasses;
import io.reactivelock.spring.internal.pools.UnfencedMethodDetector.Run;
import io.reactivelock.spring.internal.pools.UnfencedMethodDetector.Watch;
import io.reactivelock.spring.internal.transaction.BlockingTransactionPolicy;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Counts a method's invocations until it uses a fenced connection, to detect a method that never does. Callers must
 * already hold the method's locks.
 */
public final class FenceUsageTracker {
    private volatile @Nullable Watch watch;

    void start(Watch given) {
        watch = given;
    }

    private @Nullable Watch active() {
        Watch current = watch;
        return current == null || current.isOver() ? null : current;
    }

    public Optional<Object> track(ThreadLeases.Call<Optional<Object>, Throwable> method) throws Throwable {
        Watch active = active();
        if (active == null || (OptionalClasses.TRANSACTIONS && BlockingTransactionPolicy.isTestManaged())) {
            return method.run();
        }
        List<BoundLease> leases = ThreadLeases.all();
        BoundLease innermost = leases.get(leases.size() - 1);
        try (Run run = active.begin(innermost.lease())) {
            Optional<Object> result = method.run();
            run.succeeded(innermost.isSafelyDone());
            return result;
        }
    }

    Mono<Object> track(Mono<Object> result) {
        Watch active = active();
        return active == null
                ? result
                : Mono.deferContextual(context -> Mono.using(
                        () -> active.begin(Lease.current(context).orElseThrow()),
                        run -> result.doOnSuccess(value -> run.succeeded(false))));
    }

    Flux<Object> track(Flux<Object> result) {
        Watch active = active();
        return active == null
                ? result
                : Flux.deferContextual(context -> Flux.using(
                        () -> active.begin(Lease.current(context).orElseThrow()),
                        run -> result.doOnComplete(() -> run.succeeded(false))));
    }
}
