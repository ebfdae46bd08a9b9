package io.reactivelock.fencing.internal.locking;

import io.reactivelock.fencing.FencingGuardException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Fails one locked call if a write seemed to run in auto-commit, but joined a transaction that an earlier borrower had
 * left open, and is rolled back with it. An error from the connection's close would not suffice: an operator such as
 * {@code next()} does not wait for it, and it would replace the work's own error. (E5)
 */
public final class RolledBackWrites {
    private volatile @Nullable FencingGuardException failure;

    private RolledBackWrites() {}

    /** Replaces the call's completion with an error if one of its writes was rolled back. */
    public static <T> Flux<T> failIfAny(Flux<T> call) {
        return Flux.defer(() -> {
            RolledBackWrites writes = new RolledBackWrites();
            return call.doOnComplete(writes::requireNone).contextWrite(writes::putInto);
        });
    }

    private Context putInto(Context context) {
        return context.put(RolledBackWrites.class, this);
    }

    private void requireNone() {
        FencingGuardException reported = failure;
        if (reported != null) {
            throw reported;
        }
    }

    /** Reports a write to the borrower's locked call. A holder that manages its own lease only gets a warning. */
    public static void report(ContextView borrower, String lockName) {
        RolledBackWrites call = borrower.getOrDefault(RolledBackWrites.class, null);
        if (call != null) {
            call.failure = new FencingGuardException(
                    FencingGuardException.Kind.PERMANENT,
                    "lock '" + FencingGuardException.excerpt(lockName) + "': a write was rolled back, because the pool"
                            + " handed out a connection with an open transaction; other writes may have committed;"
                            + " commit or roll back before you close a connection",
                    null);
        }
    }
}
