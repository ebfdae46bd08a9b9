package io.reactivelock.generated.programs;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import reactor.core.publisher.Mono;

/** Programs of Reactor's operators. */
final class ReactorStyle implements Style {
    @Override
    public boolean has(Shape shape) {
        return shape != Shape.NON_CANCELLABLE && shape != Shape.FLOW;
    }

    @Override
    public Mono<Void> run(Step step, Leaves leaves, Runnable interrupt) {
        List<Mono<Void>> parts =
                step.parts().stream().map(part -> run(part, leaves, interrupt)).toList();
        return switch (step.shape()) {
            case EARLY_WRITE, SPLIT_WRITE -> leaves.firstHalf(step).flatMap(parts.get(0)::then);
            case SEQUENCE -> parts.stream().reduce(Mono.empty(), Mono::then);
            case PARALLEL -> Mono.when(parts);
            case TIMEOUT -> beside(step, leaves, (part, signal) -> part.timeout(Mono.fromFuture(signal, true)));
            case FAILING_SIBLING ->
                beside(
                        step,
                        leaves,
                        (part, signal) -> Mono.when(
                                part.doOnSuccess(done -> signal.complete(false)),
                                Mono.fromFuture(signal, true)
                                        .filter(interrupted -> interrupted)
                                        .flatMap(interrupted ->
                                                Mono.error(new IllegalStateException("the sibling failed")))));
            case FASTER_SIBLING ->
                beside(
                        step,
                        leaves,
                        (part, signal) -> part.or(Mono.fromFuture(signal, true).then()));
            case FALLBACK -> parts.get(0).onErrorResume(error -> parts.get(1));
            case RETRY -> parts.get(0).retry(1);
            case CACHE -> parts.get(0).cache();
            case FUTURE -> Mono.fromFuture(parts.get(0)::toFuture, true);
            case DETACHED ->
                Mono.fromRunnable(() ->
                        run(step.part(0), leaves, () -> {}).onErrorComplete().subscribe());
            default -> leaves.of(step, interrupt);
        };
    }

    /** Combines the step's part with a signal that becomes true when the part interrupts. */
    private Mono<Void> beside(
            Step step, Leaves leaves, BiFunction<Mono<Void>, CompletableFuture<Boolean>, Mono<Void>> combine) {
        return Mono.defer(() -> {
            CompletableFuture<Boolean> signal = new CompletableFuture<>();
            return combine.apply(run(step.part(0), leaves, () -> signal.complete(true)), signal);
        });
    }
}
