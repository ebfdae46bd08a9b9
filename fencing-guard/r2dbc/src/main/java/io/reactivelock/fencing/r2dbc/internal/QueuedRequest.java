package io.reactivelock.fencing.r2dbc.internal;

import io.reactivelock.fencing.internal.OptionalSteps;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * One subscription to a request of a {@link FencedR2dbcConnection}. In its turn, it takes the guard's steps before the request,
 * and hands the request to its subscriber. The turn then passes on, unless the request has asked to keep it.
 */
final class QueuedRequest {
    private final MonoSink<Flux<Object>> subscriber;
    private volatile Runnable pass = () -> {};
    private volatile boolean isWithdrawn;
    private volatile boolean keepsTurn;

    QueuedRequest(MonoSink<Flux<Object>> subscriber) {
        this.subscriber = subscriber;
    }

    /**
     * Waits for the turn.
     *
     * @param prepare takes the guard's steps, and ends with {@link #handOver}
     */
    void start(RequestQueue turns, Function<QueuedRequest, Mono<Void>> prepare) {
        subscriber.onCancel(() -> isWithdrawn = true);
        turns.take(ofTurn -> {
            pass = ofTurn;
            Mono<Void> steps;
            try {
                steps = isWithdrawn ? Mono.empty() : prepare.apply(this);
            } catch (RuntimeException refusal) {
                steps = Mono.error(refusal);
            }
            if (OptionalSteps.isNothing(steps)) {
                end();
            } else {
                steps.onErrorResume(error -> handOver(Flux.error(error)))
                        .onErrorStop()
                        .subscribe(null, null, this::end, Context.of(subscriber.contextView()));
            }
        });
    }

    ContextView context() {
        return subscriber.contextView();
    }

    /** Lets the subscriber subscribe to the request, so that the driver has it before the turn passes on. */
    Mono<Void> handOver(Flux<Object> request) {
        subscriber.success(request);
        return Mono.empty();
    }

    /** Keeps the turn beyond the hand-over, and returns the action that passes it on. Call it during the hand-over. */
    Runnable keep() {
        keepsTurn = true;
        return pass;
    }

    private void end() {
        if (!keepsTurn) {
            pass.run();
        }
    }
}
