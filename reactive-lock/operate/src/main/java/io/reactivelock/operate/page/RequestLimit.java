package io.reactivelock.operate.page;

import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/** A limit on concurrent requests of one kind. A request above the limit gets status 503. Thread-safe. */
final class RequestLimit {
    private final Semaphore places;
    private final String refusal;

    RequestLimit(int size, String requests) {
        places = new Semaphore(size);
        refusal = "the page runs at most " + size + " " + requests + " at once; try again";
    }

    Mono<PageReply> admit(Supplier<Mono<PageReply>> request) {
        return Mono.using(places::tryAcquire, admitted -> admitted ? request.get() : Mono.just(refusal()), admitted -> {
            if (admitted) {
                places.release();
            }
        });
    }

    private PageReply refusal() {
        return PageReply.error(503, refusal);
    }
}
