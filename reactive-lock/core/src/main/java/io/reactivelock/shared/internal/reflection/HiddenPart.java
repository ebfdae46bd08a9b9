package io.reactivelock.shared.internal.reflection;

import io.reactivelock.shared.internal.Warnings;
import java.lang.reflect.InvocationTargetException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.util.Loggers;

/**
 * A part of another library that a wrapper or another version can hide. No protection may end in silence, so each such
 * part warns once. Thread-safe.
 *
 * @param part the part, as in "its socket"
 * @param effect what is lost without it
 * @param advice sentences that say what to do
 */
public record HiddenPart(String part, String effect, String advice) {
    /** The way to a part, over {@link ForeignMember}s. */
    @FunctionalInterface
    public interface Reach<T> {
        @Nullable
        T get() throws ReflectiveOperationException;
    }

    /**
     * Returns the part, or warns once if a member on the way is missing or has another type. The result is also empty,
     * but without a warning, if the library has no value or fails, as it does for a closed connection.
     */
    public <T> Optional<T> reach(Object owner, Reach<T> reach) {
        try {
            return Optional.ofNullable(reach.get());
        } catch (InvocationTargetException ofLibrary) {
            Loggers.getLogger(HiddenPart.class)
                    .debug("{} did not show {}: {}", owner.getClass(), part, String.valueOf(ofLibrary.getCause()));
        } catch (ReflectiveOperationException | ClassCastException | IllegalArgumentException otherVersion) {
            warnOnce(owner);
        }
        return Optional.empty();
    }

    /** Warns once for each class of an object that hides this part. */
    public void warnOnce(Object owner) {
        Warnings.logOnce(owner.getClass().getName() + " hides " + part + ", so " + effect + ". " + advice);
    }
}
