package io.reactivelock.spi;

import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import reactor.core.publisher.Mono;

/**
 * The last known state of a client's permission to write, for a driver that silently retries requests.
 *
 * <p>A server can apply a request and deny its retry, if the permission is revoked in between. A denial that follows an
 * accepted write is therefore an unknown outcome. Any other denial stays as it is, so that a wrong configuration fails
 * at once, and a withdrawn permission at the next call. (A12)
 *
 * <p>Thread-safe.
 */
public final class WriteAccess {
    private final Predicate<Throwable> isDenial;
    private volatile boolean accepted;

    /**
     * Creates the state of a client that has not written yet.
     *
     * @param isDenial recognises the driver's errors that deny all writes, such as a missing permission
     */
    public WriteAccess(Predicate<Throwable> isDenial) {
        this.isDenial = Objects.requireNonNull(isDenial, "isDenial");
    }

    /**
     * Observes a write, and passes its signals and a cancel on.
     *
     * @param write the write, with the driver's errors
     * @param asUnknown creates the error for a denial that may have followed the effect
     * @param <T> type of the write's value
     * @return the write
     */
    public <T> Mono<T> observe(Mono<T> write, UnaryOperator<Throwable> asUnknown) {
        return Mono.defer(() -> {
            boolean wasAccepted = accepted;
            return write.doOnSuccess(value -> accepted = true).onErrorMap(isDenial, denial -> {
                accepted = false;
                return wasAccepted ? asUnknown.apply(denial) : denial;
            });
        });
    }
}
