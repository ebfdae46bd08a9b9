package io.reactivelock.generated.programs;

import io.smallrye.mutiny.Uni;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import reactor.core.publisher.Mono;

/** Programs of Mutiny's operators. */
final class MutinyStyle implements Style {
    @Override
    public boolean has(Shape shape) {
        return shape != Shape.NON_CANCELLABLE && shape != Shape.FLOW;
    }

    @Override
    public Mono<Void> run(Step step, Leaves leaves, Runnable interrupt) {
        return Unis.toMono(build(step, leaves, interrupt));
    }

    private static Uni<Void> build(Step step, Leaves leaves, Runnable interrupt) {
        List<Uni<Void>> parts = step.parts().stream()
                .map(part -> build(part, leaves, interrupt))
                .toList();
        return switch (step.shape()) {
            case EARLY_WRITE, SPLIT_WRITE ->
                Unis.of(leaves.firstHalf(step)).chain(rest -> parts.get(0).chain(() -> Unis.of(rest)));
            case SEQUENCE -> parts.stream().reduce(Uni.createFrom().voidItem(), Uni::replaceWith);
            case PARALLEL -> Uni.combine().all().unis(parts).discardItems();
            // ifNoItem() does the same, but only with a real timer
            case TIMEOUT ->
                beside(
                        step,
                        leaves,
                        (part, signal) -> Uni.combine()
                                .any()
                                .of(
                                        part,
                                        when(signal)
                                                .onItem()
                                                .failWith(() -> new TimeoutException())
                                                .replaceWithVoid()));
            case FAILING_SIBLING ->
                beside(
                        step,
                        leaves,
                        (part, signal) -> Uni.combine()
                                .all()
                                .unis(
                                        part.invoke(() -> signal.complete(false)),
                                        when(signal).invoke(MutinyStyle::failIf))
                                .discardItems());
            case FASTER_SIBLING ->
                beside(
                        step,
                        leaves,
                        (part, signal) ->
                                Uni.combine().any().of(part, when(signal).replaceWithVoid()));
            case FALLBACK -> parts.get(0).onFailure().recoverWithUni(parts.get(1));
            case RETRY -> parts.get(0).onFailure().retry().atMost(1);
            case CACHE -> parts.get(0).memoize().indefinitely();
            case FUTURE ->
                Uni.createFrom()
                        .completionStage(
                                () -> parts.get(0).subscribeAsCompletionStage().copy());
            case DETACHED ->
                Uni.createFrom()
                        .voidItem()
                        .invoke(() -> build(step.part(0), leaves, () -> {})
                                .subscribe()
                                .with(done -> {}, failure -> {}));
            default -> Unis.of(leaves.of(step, interrupt));
        };
    }

    /** Combines the step's part with a signal that becomes true when the part interrupts. */
    private static Uni<Void> beside(
            Step step, Leaves leaves, BiFunction<Uni<Void>, CompletableFuture<Boolean>, Uni<Void>> combine) {
        return Uni.createFrom().deferred(() -> {
            CompletableFuture<Boolean> signal = new CompletableFuture<>();
            return combine.apply(build(step.part(0), leaves, () -> signal.complete(true)), signal);
        });
    }

    private static Uni<Boolean> when(CompletableFuture<Boolean> signal) {
        return Uni.createFrom().completionStage(signal::copy);
    }

    private static void failIf(boolean wasInterrupted) {
        if (wasInterrupted) {
            throw new IllegalStateException("the sibling failed");
        }
    }
}
