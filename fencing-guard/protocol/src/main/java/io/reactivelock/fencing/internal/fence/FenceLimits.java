package io.reactivelock.fencing.internal.fence;

/** The limits of the guard's arguments, which are the same on every database. */
public final class FenceLimits {
    /**
     * The highest token that the guard accepts. It is far above any clock, even in nanoseconds. It is also far below
     * {@code Long.MAX_VALUE}, so a higher number exists even if a fence was raised by mistake.
     */
    public static final long MAX_TOKEN = 1L << 62;

    /** The maximum number of resources in one check. */
    public static final int MAX_RESOURCES = 10_000;

    /** The maximum length of a stored result, in characters. */
    public static final int MAX_RESULT = 10_000;

    private FenceLimits() {}

    public static void requireToken(String what, long value) {
        if (value < 1 || value > MAX_TOKEN) {
            throw new IllegalArgumentException(what + " must be 1 to " + MAX_TOKEN + ", but was " + value);
        }
    }
}
