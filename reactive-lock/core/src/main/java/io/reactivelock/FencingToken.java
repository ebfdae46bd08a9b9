package io.reactivelock;

import io.reactivelock.shared.internal.Texts;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A token that lets a store reject the writes of an earlier lock holder. Each grant of a lock name has a higher value
 * than the grants before it. If the lock backend loses data, two grants can get the same value; the holder then tells
 * them apart.
 *
 * <p>Tokens of different lock names or backends cannot be compared, so this type is not {@code Comparable}. The token
 * of a lease carries its lock name, and a guard rejects it for any other resource. Many backends derive values from the
 * time, so the token of a wrong lock is often higher and would fence off the rightful holder.
 *
 * <p>Immutable and thread-safe.
 *
 * @param value a positive number
 * @param holder the holder that received the token
 * @param lock the name of the granted lock, or null if the token is valid for any resource
 */
public record FencingToken(
        long value, Holder holder, @Nullable String lock) {
    /**
     * Creates a token.
     *
     * @param value a positive number
     * @param holder the holder that received the token
     * @param lock the name of the granted lock, or null if the token is valid for any resource
     * @throws IllegalArgumentException if the value is not positive
     */
    public FencingToken {
        if (value <= 0) {
            throw new IllegalArgumentException("the value of a fencing token must be positive, but was " + value);
        }
        Objects.requireNonNull(holder, "holder");
    }

    /**
     * Creates a token without a lock name, for a value from another source, such as an etcd revision.
     *
     * @param value a positive number
     * @param holder the holder that received the token
     * @throws IllegalArgumentException if the value is not positive
     */
    public FencingToken(long value, Holder holder) {
        this(value, holder, null);
    }

    /**
     * Returns this token without its lock name, for a resource whose name differs from the lock name. Use it only if no
     * other lock protects that resource.
     *
     * @return a token with the same value and holder that is valid for any resource
     */
    public FencingToken forAnyResource() {
        return lock == null ? this : new FencingToken(value, holder);
    }

    /**
     * Checks that this token may be used for a resource. Guards call this method.
     *
     * @param resource the resource to write to
     * @throws IllegalArgumentException if the token belongs to a lock with a different name
     */
    public void requireFor(String resource) {
        if (lock != null && !lock.equals(resource)) {
            throw new IllegalArgumentException("the token belongs to lock '" + lock + "', not to resource "
                    + Texts.quoted(resource) + "; call forAnyResource() if this lock protects the resource");
        }
    }

    /** Returns the value and the holder, as in {@code 42@0123456789abcdef0123456789abcdef}. */
    @Override
    public String toString() {
        return value + "@" + holder;
    }
}
