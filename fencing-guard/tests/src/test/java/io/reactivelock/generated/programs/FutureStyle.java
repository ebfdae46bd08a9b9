package io.reactivelock.generated.programs;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.EnumSet;
import java.util.concurrent.TimeoutException;
import reactor.core.publisher.Mono;

/** Programs of Vert.x futures, which no cancel stops. */
final class FutureStyle implements Style {
    @Override
    public boolean has(Shape shape) {
        return !EnumSet.of(Shape.CACHE, Shape.NON_CANCELLABLE, Shape.FLOW).contains(shape);
    }

    @Override
    public Mono<Void> run(Step step, Leaves leaves, Runnable interrupt) {
        return Futures.toMono(() -> start(step, leaves, interrupt));
    }

    private static Future<Void> start(Step step, Leaves leaves, Runnable interrupt) {
        Promise<Void> other = Promise.promise();
        return switch (step.shape()) {
            case EARLY_WRITE, SPLIT_WRITE ->
                Futures.start(leaves.firstHalf(step)
                        .flatMap(rest -> Futures.toMono(
                                () -> start(step.part(0), leaves, interrupt).compose(done -> Futures.start(rest)))));
            case SEQUENCE -> {
                Future<Void> chain = Future.succeededFuture();
                for (Step part : step.parts()) {
                    chain = chain.compose(done -> start(part, leaves, interrupt));
                }
                yield chain;
            }
            case PARALLEL ->
                Future.all(step.parts().stream()
                                .map(part -> start(part, leaves, interrupt))
                                .toList())
                        .mapEmpty();
            // Future.timeout does the same, but only with a real timer
            case TIMEOUT -> {
                start(step.part(0), leaves, () -> other.tryFail(new TimeoutException()))
                        .onComplete(other::tryComplete, other::tryFail);
                yield other.future();
            }
            case FAILING_SIBLING ->
                Future.all(
                                start(step.part(0), leaves, () -> other.tryFail("the sibling failed"))
                                        .onSuccess(other::tryComplete),
                                other.future())
                        .mapEmpty();
            case FASTER_SIBLING ->
                Future.any(start(step.part(0), leaves, other::tryComplete).onFailure(other::tryFail), other.future())
                        .mapEmpty();
            case FALLBACK ->
                start(step.part(0), leaves, interrupt).recover(error -> start(step.part(1), leaves, interrupt));
            case RETRY ->
                start(step.part(0), leaves, interrupt).recover(error -> start(step.part(0), leaves, interrupt));
            case FUTURE ->
                Future.fromCompletionStage(
                        start(step.part(0), leaves, interrupt).toCompletionStage());
            case DETACHED -> {
                var _ = start(step.part(0), leaves, () -> {});
                yield Future.succeededFuture();
            }
            default -> Futures.start(leaves.of(step, interrupt));
        };
    }
}
