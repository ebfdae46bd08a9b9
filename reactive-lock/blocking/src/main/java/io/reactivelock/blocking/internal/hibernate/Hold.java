package io.reactivelock.blocking.internal.hibernate;

import io.reactivelock.blocking.internal.ThreadLeases;
import java.util.List;
import org.hibernate.event.spi.EventSource;
import org.jspecify.annotations.Nullable;

/**
 * One grant of an exclusive lock.
 *
 * @param grant differs between the grants of a lock, and is equal for its nested calls
 */
public record Hold(String lock, Object grant) {
    /** Finds the holds under which a session works. */
    @FunctionalInterface
    public interface Lookup {
        /** Returns the innermost last. The session is null if it is stateless. */
        List<Hold> of(@Nullable EventSource session);
    }

    static List<Hold> ofThread() {
        return ThreadLeases.innermost().isEmpty() // spares each load outside a lock the streams
                ? List.of()
                : ThreadLeases.exclusive().stream()
                        .map(lease -> new Hold(lease.name(), lease.token()))
                        .toList();
    }
}
