package io.reactivelock.fencing.r2dbc.internal;

import io.reactivelock.fencing.internal.call.OptionalSteps;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * One subscription to a request of a {@link FencedR2dbcConnection}. At the head of the {@link RequestQueue}, it runs
 * the guard's preparation, such as the entry check, and delivers the request's publisher to the subscriber. It then
 * releases the queue, unless {@link #holdQueue} was called.
 *
 * <p>Any thread may cancel. A request that is still waiting is then skipped. A preparation that has started runs to its
 * end, but the request is not sent.
 */
final class QueuedRequest {
    private final MonoSink<Flux<Object>> subscriber;
    private volatile Runnable releaseQueue = () -> {};
    private volatile boolean isCancelled;
    private volatile boolean holdsQueue;

    QueuedRequest(MonoSink<Flux<Object>> subscriber) {
        this.subscriber = subscriber;
    }

    /**
     * Joins the queue.
     *
     * @param prepare runs at the head of the queue, and ends with {@link #deliver}; if it throws or fails, the
     *     subscriber receives that error instead
     */
    void enqueue(RequestQueue queue, Function<QueuedRequest, Mono<Void>> prepare) {
        subscriber.onCancel(() -> isCancelled = true);
        queue.acquire(release -> {
            releaseQueue = release;
            Mono<Void> steps;
            try {
                steps = isCancelled ? Mono.empty() : prepare.apply(this);
            } catch (RuntimeException rejection) {
                steps = Mono.error(rejection);
            }
            if (OptionalSteps.isNothing(steps)) {
                end();
            } else {
                steps.onErrorResume(error -> deliver(Flux.error(error)))
                        .onErrorStop()
                        .subscribe(null, null, this::end, Context.of(subscriber.contextView()));
            }
        });
    }

    ContextView context() {
        return subscriber.contextView();
    }

    /**
     * Emits the publisher during this call, and returns an empty Mono. Unless it has cancelled, the subscriber
     * subscribes at once, so this request starts before the next one.
     */
    Mono<Void> deliver(Flux<Object> request) {
        subscriber.success(request);
        return Mono.empty();
    }

    /** Keeps later requests waiting, and returns the action that lets them start. Call it during {@link #deliver}. */
    Runnable holdQueue() {
        holdsQueue = true;
        return releaseQueue;
    }

    private void end() {
        if (!holdsQueue) {
            releaseQueue.run();
        }
    }
}
