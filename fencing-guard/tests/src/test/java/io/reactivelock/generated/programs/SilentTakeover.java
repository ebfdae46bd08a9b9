package io.reactivelock.generated.programs;

import static io.reactivelock.generated.Patience.await;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/** The turn of the usurper in one run. It happens at most once, and never after the first holder's call. */
final class SilentTakeover {
    private final Supplier<List<Ledger.Row>> advanceAndRead;
    private final AtomicBoolean isPossible = new AtomicBoolean(true);
    private final CompletableFuture<Optional<List<Ledger.Row>>> read = new CompletableFuture<>();

    SilentTakeover(Supplier<List<Ledger.Row>> advanceAndRead) {
        this.advanceAndRead = advanceAndRead;
    }

    /** Starts the takeover, and waits for its read. A cancel does not stop it. */
    Mono<Void> run() {
        return Mono.fromFuture(
                        () -> isPossible.getAndSet(false)
                                ? read.completeAsync(() -> Optional.of(advanceAndRead.get()), Scene.THREADS)
                                : read,
                        true)
                .then();
    }

    /** Prevents a later takeover, and returns the rows that the usurper has read, if it had its turn. */
    Optional<List<Ledger.Row>> end() {
        if (isPossible.getAndSet(false)) {
            read.complete(Optional.empty());
        }
        return await("the usurper's read", read);
    }
}
