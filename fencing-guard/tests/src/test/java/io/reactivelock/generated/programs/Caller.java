package io.reactivelock.generated.programs;

import static io.reactivelock.generated.Patience.await;

import io.reactivelock.fencing.FencingException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** The first holder, which calls an entry point once, and gives up when its work interrupts it. */
final class Caller {
    private final boolean canCancel;
    private final BooleanSupplier takeover;
    private final CompletableFuture<Boolean> givenUp = new CompletableFuture<>();
    private final AtomicBoolean interruptible = new AtomicBoolean(true);
    private final CompletableFuture<Void> interrupted = new CompletableFuture<>();
    private volatile @Nullable Throwable error;

    /** @param takeover ends the caller's lease and returns true, or returns false */
    Caller(boolean canCancel, BooleanSupplier takeover) {
        this.canCancel = canCancel;
        this.takeover = takeover;
    }

    /** Calls, and waits for the outcome. No later interruption can end the next holder's lease. */
    Outcome call(EntryPoint entryPoint, String name, Function<Statements, Mono<Void>> work) {
        Mono<Outcome> outcome = entryPoint
                .call(name, work)
                .thenReturn(Outcome.COMMITTED)
                .doOnError(failure -> error = failure)
                .onErrorResume(failure -> Mono.just(Outcome.of(failure)));
        Outcome result = await(
                "the end of the call",
                canCancel ? outcome.or(Mono.fromFuture(givenUp, true).thenReturn(Outcome.UNKNOWN)) : outcome);
        if (!interruptible.getAndSet(false)) {
            await("the end of the interruption", interrupted);
        }
        return result;
    }

    /** Limits work that its caller cannot cancel. */
    Mono<Void> limit(Mono<Void> work) {
        return canCancel ? work : work.or(Mono.fromFuture(givenUp, true).then(Mono.error(TimeoutException::new)));
    }

    void interrupt() {
        if (interruptible.getAndSet(false)) {
            // where the library can cancel, the lost lease alone must stop the work
            if (!takeover.getAsBoolean() || !canCancel) {
                givenUp.complete(true);
            }
            interrupted.complete(null);
        }
    }

    boolean wasInterrupted() {
        return interrupted.isDone();
    }

    /** Tells whether the guard has reported a definite failure. A framework may have wrapped that report. */
    boolean wasRefused() {
        for (Throwable cause = error; cause != null; cause = cause.getCause()) {
            if (cause instanceof FencingException) {
                return Outcome.of(cause) == Outcome.FAILED;
            }
        }
        return false;
    }

    @Nullable
    Throwable error() {
        return error;
    }
}
