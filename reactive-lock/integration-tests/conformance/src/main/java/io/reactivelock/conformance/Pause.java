package io.reactivelock.conformance;

import java.util.concurrent.CompletableFuture;

/** A step at which the work waits for the scenario. */
final class Pause implements Step {
    private final CompletableFuture<Void> reached = new CompletableFuture<>();
    private final CompletableFuture<Void> resumed = new CompletableFuture<>();

    @Override
    public Object runIn(Session<?> session) {
        reached.complete(null);
        return session.await(resumed.copy());
    }

    /** Waits until the call has reached this step or has ended, and returns whether it has reached the step. */
    boolean isReachedBy(Call call) {
        Patience.outcome(CompletableFuture.anyOf(reached, call.result()));
        return reached.isDone();
    }

    void resume() {
        resumed.complete(null);
    }
}
