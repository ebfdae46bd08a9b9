package io.reactivelock;

import java.util.HexFormat;

/**
 * The identity of a lock holder: 128 bits, new for every subscription to an acquire. It does not identify a thread,
 * so a lease can move between threads. The backend uses it to recognise a request that arrives twice. 80 bits are
 * random, and 48 bits tell operators the {@link #client() client}.
 *
 * <p>Immutable and thread-safe.
 *
 * @param high the upper 64 bits
 * @param low the lower 64 bits
 */
public record Holder(long high, long low) {
    private static final int HEX_LENGTH = 32;
    private static final HexFormat HEX = HexFormat.of();

    /** The lowest bits stay random, because backends spread holders over tables by them. */
    private static final long RANDOM_LOW_BITS = 0xFFFF;

    /**
     * Parses the format of {@link #toString()}.
     *
     * @param text 32 hexadecimal digits
     * @return the holder
     * @throws IllegalArgumentException if the text has another format
     */
    public static Holder parse(String text) {
        if (text.length() != HEX_LENGTH) {
            throw new IllegalArgumentException(
                    "a holder must have 32 hexadecimal digits, but had " + text.length() + " characters");
        }
        return new Holder(
                HexFormat.fromHexDigitsToLong(text, 0, HEX_LENGTH / 2),
                HexFormat.fromHexDigitsToLong(text, HEX_LENGTH / 2, HEX_LENGTH));
    }

    /**
     * {@return the random id of the client that created this holder, in the lower 48 bits} All holders of one client
     * share it. The holders of a client that has no id yield unrelated numbers.
     */
    public long client() {
        return low >>> Short.SIZE;
    }

    /**
     * Returns this holder with another {@link #client() client id}.
     *
     * @param client the id; only its lower 48 bits count
     * @return a holder with the same random bits
     */
    public Holder withClient(long client) {
        return new Holder(high, (client << Short.SIZE) | (low & RANDOM_LOW_BITS));
    }

    /** Returns 32 lower-case hexadecimal digits. */
    @Override
    public String toString() {
        return HEX.toHexDigits(high) + HEX.toHexDigits(low);
    }
}
