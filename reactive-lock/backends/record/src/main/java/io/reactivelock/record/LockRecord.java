package io.reactivelock.record;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.shared.internal.StoreErrors;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of one lock. Every change raises the version, so an unchanged record proves that its lease was not
 * renewed. Immutable.
 *
 * @param version rises by one with every change
 * @param holder the current holder, or null if the lock is free
 * @param token the first fencing token of the last grant
 * @param lastToken the last fencing token of that grant; later grants get higher tokens
 * @param leaseMillis how long the record must stay unchanged before another client may take the lock, in milliseconds
 * @param releasedBy the last holder that released the lock, or null; identifies a release that is repeated after a lost
 *     reply
 */
public record LockRecord(
        long version,
        @Nullable Holder holder,
        long token,
        long lastToken,
        long leaseMillis,
        @Nullable Holder releasedBy) {
    /**
     * Checks the ranges of the numbers.
     *
     * @param version rises by one with every change
     * @param holder the current holder, or null if the lock is free
     * @param token the first fencing token of the last grant
     * @param lastToken the last fencing token of that grant; later grants get higher tokens
     * @param leaseMillis how long the record must stay unchanged before another client may take the lock, in
     *     milliseconds
     * @param releasedBy the last holder that released the lock, or null; identifies a release that is repeated after a
     *     lost reply
     * @throws IllegalArgumentException if a number is out of range
     */
    public LockRecord {
        boolean held = holder != null;
        if (version < 0 || token < (held ? 1 : 0) || lastToken < token || leaseMillis < (held ? 1 : 0)) {
            throw new IllegalArgumentException("lock record out of range: version " + version + ", tokens " + token
                    + " to " + lastToken + ", lease time " + leaseMillis + " ms");
        }
    }

    /** Placeholder for a lock name that has no record yet. */
    static final LockRecord NONE = new LockRecord(0, null, 0, 0, 0, null);

    /**
     * Decodes a stored value, and reports a foreign value as a permanent error (A9).
     *
     * @param lockName the lock name
     * @param form converts the stored value to a record
     * @return the record
     * @throws LockBackendException of the kind {@code PERMANENT} if {@code form} throws an exception
     */
    public static LockRecord decode(String lockName, Supplier<LockRecord> form) {
        try {
            return form.get();
        } catch (RuntimeException e) {
            throw new LockBackendException(
                    lockName,
                    Kind.PERMANENT,
                    "the stored value is not a lock record and must be deleted manually: " + e.getMessage(),
                    new Unusable(e));
        }
    }

    /** Marks a failure that stems from the stored value, which was therefore read, and is no grant to the caller. */
    private static final class Unusable extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Unusable(@Nullable Throwable cause) {
            super(cause);
        }
    }

    static boolean isFaultOfRecord(LockBackendException failure) {
        return failure.getCause() instanceof Unusable;
    }

    /**
     * Parses the format of {@link #toText()}.
     *
     * @param text the stored text
     * @return the record
     * @throws IllegalArgumentException if the text is not a record
     */
    public static LockRecord parse(String text) {
        String[] fields = text.split(" ", -1);
        if (fields.length != 6) {
            throw new IllegalArgumentException(Texts.quoted(text));
        }
        return new LockRecord(
                Long.parseLong(fields[0]),
                parseHolder(fields[1]),
                Long.parseLong(fields[2]),
                Long.parseLong(fields[3]),
                Long.parseLong(fields[4]),
                parseHolder(fields[5]));
    }

    private static @Nullable Holder parseHolder(String text) {
        return text.equals("-") ? null : Holder.parse(text);
    }

    /** {@return the components, separated by spaces, with a hyphen for a missing holder} This format never changes. */
    public String toText() {
        return version + " " + Objects.toString(holder, "-") + " " + token + " " + lastToken + " " + leaseMillis + " "
                + Objects.toString(releasedBy, "-");
    }

    boolean isHeldBy(Holder who) {
        return who.equals(holder);
    }

    /** Returns the record of a grant to a new holder, with unused tokens (D1, D2, D6). */
    LockRecord grantedTo(AcquireCommand command, long millis, long tokenFloor) {
        long above = Math.max(Math.max(lastToken, tokenFloor), command.tokenAbove());
        if (above == Long.MAX_VALUE) {
            throw new LockBackendException(command.name(), Kind.PERMANENT, StoreErrors.NO_TOKENS, new Unusable(null));
        }
        long tokens = Math.min(command.tokens(), Long.MAX_VALUE - above);
        return new LockRecord(version + 1, command.holder(), above + 1, above + tokens, millis, releasedBy);
    }

    LockRecord renewed(long millis) {
        return new LockRecord(version + 1, holder, token, lastToken, millis, releasedBy);
    }

    LockRecord released() {
        return new LockRecord(version + 1, null, token, lastToken, leaseMillis, holder);
    }

    /** Returns the record of a revoked grant. An earlier release by its holder must not confirm the next one (C2). */
    LockRecord revoked(Holder standIn) {
        Holder released = releasedBy != null && isHeldBy(releasedBy) ? null : releasedBy;
        return new LockRecord(version + 1, standIn, token, lastToken, leaseMillis, released);
    }

    /** Returns the record of a lock that became free without a release. */
    LockRecord freed() {
        return new LockRecord(version + 1, null, token, lastToken, leaseMillis, releasedBy);
    }

    Granted grant() {
        return new Granted(token, (int) (lastToken - token + 1), false, Duration.ofMillis(leaseMillis));
    }
}
