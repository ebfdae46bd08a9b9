package io.reactivelock.command.store;

import io.reactivelock.LockBackendException;
import io.reactivelock.command.terminal.TimeText;
import io.reactivelock.fencing.FencingGuardException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/**
 * The time that a server gets for its first reply. Drivers give up after a few seconds, which suits renewals, but not
 * a database that wakes up. So a call that has failed slowly is repeated, and a refusal ends the command at once.
 *
 * @param silence makes the failure from a message and the last attempt's failure
 */
public record FirstReplyWait(
        String server, Duration time, BiFunction<String, @Nullable Throwable, RuntimeException> silence) {
    public static final FirstReplyWait FOR_STORE = new FirstReplyWait(
            "store",
            Duration.ofSeconds(30),
            (message, cause) -> new LockBackendException("", LockBackendException.Kind.TRANSIENT, message, cause));
    public static final FirstReplyWait FOR_GUARD = new FirstReplyWait(
            "guard",
            Duration.ofSeconds(60),
            (message, cause) -> new FencingGuardException(FencingGuardException.Kind.UNKNOWN, message, cause));

    private static final Duration SLOW = Duration.ofSeconds(3);

    /** Repeats an idempotent call until the time is over. */
    public Mono<Void> await(Mono<Void> call) {
        AtomicReference<@Nullable Throwable> last = new AtomicReference<>();
        AtomicLong start = new AtomicLong();
        String message = "the " + server + " did not reply within " + TimeText.of(time);
        return call.doFirst(() -> start.set(System.nanoTime()))
                .doOnError(last::set)
                .retryWhen(Retry.indefinitely()
                        .filter(failure -> mayPass(failure) && System.nanoTime() - start.get() >= SLOW.toNanos()))
                .timeout(time, Mono.error(() -> silence.apply(message, last.get())));
    }

    public static boolean mayPass(Throwable failure) {
        return (failure instanceof LockBackendException store && store.isTransient())
                || (failure instanceof FencingGuardException guard
                        && guard.kind() != FencingGuardException.Kind.PERMANENT);
    }
}
