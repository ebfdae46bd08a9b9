package io.reactivelock.recipes.internal;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.retry.Retry;

/** Access to the notes that a backend keeps beside its locks. Each call ends within the request's wait time. */
public record Notes(LockClient locks, Scheduler timer) {
    /** Leaves room in a note for the text that a recipe adds to the instance name. */
    private static final int MAX_INSTANCE = 512;

    private static final int MAX_NAME_BYTES = 512;

    /** With growing pauses, these retries take about a minute. */
    private static final int BACKGROUND_RETRIES = 6;

    private static final Logger LOG = Loggers.getLogger(Notes.class);

    public static String requireInstance(String value) {
        int bytes = value.getBytes(StandardCharsets.UTF_8).length;
        if (bytes < 1 || bytes > MAX_INSTANCE) {
            throw new IllegalArgumentException(
                    "instance must have 1 to " + MAX_INSTANCE + " bytes of UTF-8, but had " + bytes);
        }
        return value;
    }

    /** Names a further note of a lock. A long lock name is hashed, so that the result stays within the limit. */
    public static LockRequest prefixed(String prefix, LockRequest lock) {
        byte[] name = lock.name().getBytes(StandardCharsets.UTF_8);
        boolean fits = prefix.length() + name.length <= MAX_NAME_BYTES;
        return lock.name(prefix + (fits ? lock.name() : UUID.nameUUIDFromBytes(name)));
    }

    static boolean isTransient(Throwable failure) {
        return failure instanceof LockBackendException e && e.isTransient();
    }

    public Mono<LockNote> read(LockRequest request) {
        LockNotes notes = locks.notes()
                .orElseThrow(() -> new IllegalStateException("cannot read the note: this backend keeps no notes"
                        + "; choose a store with notes from docs/stores/README.md"));
        return answered(request, () -> notes.read(request.name()));
    }

    /** Emits false if the stored note has a higher token, and completes empty if the backend keeps no notes. */
    Mono<Boolean> write(LockRequest request, long token, String text, Duration kept) {
        return Mono.justOrEmpty(locks.notes())
                .flatMap(notes -> answered(request, () -> notes.write(request.name(), token, text, kept)));
    }

    /** Writes a note that is only informational, if the backend keeps notes. Never fails. */
    public Mono<Void> leave(LockRequest request, long token, String text, Duration kept) {
        return write(request, token, text, kept)
                .onErrorResume(e -> {
                    LOG.debug("Could not write a lock's note", e);
                    return Mono.empty();
                })
                .then();
    }

    /** Like {@link #leave}, but retries in the background, for a note whose absence would raise a false alarm. */
    Mono<Void> leaveEventually(LockRequest request, long token, String text, Duration kept) {
        return Mono.create(firstAttempt -> write(request, token, text, kept)
                .doOnTerminate(firstAttempt::success)
                .retryWhen(Retry.backoff(BACKGROUND_RETRIES, Duration.ofSeconds(1))
                        .jitter(0)
                        .scheduler(timer)
                        .filter(Notes::isTransient))
                .contextWrite(firstAttempt.contextView())
                .subscribe(null, e -> LOG.debug("Could not write a lock's note", e)));
    }

    private <T> Mono<T> answered(LockRequest request, Supplier<Mono<T>> call) {
        Mono<T> silence =
                Mono.error(() -> unknown(request, "no answer within " + Texts.duration(request.waitTime()), null));
        return Mono.defer(call)
                .timeout(request.waitTime(), silence, timer)
                .onErrorMap(e -> !(e instanceof LockBackendException), e -> unknown(request, "the backend failed", e))
                .onErrorStop(); // G11: an unreadable note is not an absent note
    }

    private static LockBackendException unknown(LockRequest request, String message, @Nullable Throwable cause) {
        return new LockBackendException(request.name(), Kind.UNKNOWN, message, cause);
    }
}
