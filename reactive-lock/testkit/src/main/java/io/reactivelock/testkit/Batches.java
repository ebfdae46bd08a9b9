package io.reactivelock.testkit;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Makes hundreds of calls in batches. Each batch has its own wait, because a slow machine needs minutes for all. */
final class Batches {
    private static final int ROUNDS_PER_BATCH = 4;

    private Batches() {}

    /** Makes the call for each index below the count, and returns the results in the order of their arrival. */
    static <T> List<T> await(ContractTime time, int count, int concurrency, IntFunction<Mono<T>> call) {
        int size = ROUNDS_PER_BATCH * concurrency;
        List<T> results = new ArrayList<>();
        for (int first = 0; first < count; first += size) {
            results.addAll(time.await(Flux.range(first, Math.min(size, count - first))
                    .flatMap(call::apply, concurrency)
                    .collectList()));
        }
        return results;
    }
}
