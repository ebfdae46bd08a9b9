package io.reactivelock.spring.locked;

import io.reactivelock.Lease;
import io.reactivelock.blocking.internal.BoundLease;
import io.reactivelock.blocking.internal.ThreadLeases;
import io.reactivelock.spring.internal.OptionalClasses;
import io.reactivelock.spring.internal.pools.UnfencedMethodDetector.Run;
import io.reactivelock.spring.internal.pools.UnfencedMethodDetector.Watch;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Counts the runs of one locked method until it has used a fenced connection. Its methods run inside the locks. */
final class FenceUsageTracker {
    private volatile @Nullable Watch watch;

    void watchWith(Watch given) {
        watch = given;
    }

    private @Nullable Watch active() {
        Watch known = watch;
        return known == null || known.isOver() ? null : known;
    }

    Optional<Object> run(ThreadLeases.Call<Optional<Object>, Throwable> method) throws Throwable {
        Watch active = active();
        if (active == null || (OptionalClasses.TRANSACTIONS && BlockingTransactionPolicy.isOfTest())) {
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

    Mono<Object> one(Mono<Object> result) {
        Watch active = active();
        return active == null
                ? result
                : Mono.deferContextual(context -> Mono.using(
                        () -> active.begin(Lease.current(context).orElseThrow()),
                        run -> result.doOnSuccess(value -> run.succeeded(false))));
    }

    Flux<Object> many(Flux<Object> result) {
        Watch active = active();
        return active == null
                ? result
                : Flux.deferContextual(context -> Flux.using(
                        () -> active.begin(Lease.current(context).orElseThrow()),
                        run -> result.doOnComplete(() -> run.succeeded(false))));
    }
}
