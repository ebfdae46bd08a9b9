package io.reactivelock.generated.surroundings;

import io.reactivelock.generated.Patience;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/** A transaction of a reactive driver, which lends its session to work on the calling thread. */
interface ReactiveTransaction {
    /**
     * Begins the transaction, and returns its outcome.
     *
     * @param work takes the session, and returns the end of the work
     */
    CompletableFuture<?> begin(Function<Session, CompletableFuture<Boolean>> work);

    static void run(Consumer<Session> work, ReactiveTransaction transaction) {
        CompletableFuture<Session> lent = new CompletableFuture<>();
        CompletableFuture<Boolean> worked = new CompletableFuture<>();
        CompletableFuture<?> outcome = transaction.begin(session -> {
            lent.complete(session);
            return worked;
        });
        Patience.await("the start of a transaction", CompletableFuture.anyOf(lent, outcome));
        if (!lent.isDone()) {
            throw new IllegalStateException("the transaction has reported success without running its work");
        }
        try {
            work.accept(lent.join());
            worked.complete(true);
        } catch (RuntimeException e) {
            worked.completeExceptionally(e);
        }
        Patience.await("the end of a transaction", outcome);
    }
}
