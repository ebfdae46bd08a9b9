package io.reactivelock.example;

import io.reactivelock.LeaseLostException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import org.jspecify.annotations.Nullable;

/** A failed purchase, with its HTTP status. A client may retry after a 503, unless the message says to check first. */
final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int status;

    Refusal(int status, String reason) {
        super(reason, null, false, false);
        this.status = status;
    }

    int status() {
        return status;
    }

    static Refusal of(@Nullable Throwable failure) {
        return switch (failure) {
            case Refusal refusal -> refusal;
            case LockTimeoutException _ -> new Refusal(503, "the item is locked by another purchase");
            case StaleTokenException _ -> new Refusal(409, "a later purchase took over the lock; nothing was written");
            // The transaction may be committing, so only a read shows the outcome.
            case LeaseLostException _ ->
                new Refusal(503, "the lock was lost; check whether the purchase succeeded before you retry");
            case LockClientDisposedException _ -> new Refusal(503, "the server is shutting down");
            case LockBackendException trouble
            when trouble.isTransient() -> new Refusal(503, "the lock backend is unreachable");
            case FencingGuardException trouble
            when trouble.isOutcomeUnknown() ->
                new Refusal(500, "the outcome is unknown; check the purchase before you retry");
            case FencingGuardException trouble
            when trouble.isTransient() -> new Refusal(503, "the database is unreachable");
            case IllegalArgumentException _ -> new Refusal(400, "invalid SKU");
            case null, default -> new Refusal(500, "internal server error");
        };
    }
}
