package io.reactivelock.shared.internal;

import java.math.BigDecimal;
import java.time.Duration;

/** Formats values for messages. */
public final class Texts {
    private static final int LONGEST = 200;

    private Texts() {}

    /** Returns the largest unit that is exact, such as {@code 250ms}, {@code 9.1s}, {@code 14m} or {@code 365 days}. */
    public static String duration(Duration value) {
        long seconds = value.getSeconds();
        if (seconds != 0 && value.getNano() == 0 && seconds % 60 == 0) {
            return wholeMinutes(seconds / 60);
        }
        BigDecimal exact = BigDecimal.valueOf(seconds).add(BigDecimal.valueOf(value.getNano(), 9));
        return exact.abs().compareTo(BigDecimal.ONE) >= 0 ? plain(exact) + "s" : plain(exact.movePointRight(3)) + "ms";
    }

    private static String wholeMinutes(long minutes) {
        if (minutes % 60 != 0) {
            return minutes + "m";
        }
        long hours = minutes / 60;
        return hours > 24 && hours % 24 == 0 ? hours / 24 + " days" : hours + "h";
    }

    private static String plain(BigDecimal value) {
        return value.stripTrailingZeros().toPlainString();
    }

    /** Puts the {@link #excerpt} of a user's text in single quotes. */
    public static String quoted(String text) {
        return "'" + excerpt(text) + "'";
    }

    /** Returns a short text unchanged, and the beginning and the length of a long one. */
    public static String excerpt(String text) {
        if (text.length() <= LONGEST) {
            return text;
        }
        int end = Character.isHighSurrogate(text.charAt(LONGEST - 1)) ? LONGEST - 1 : LONGEST;
        return text.substring(0, end) + "... (" + text.length() + " characters)";
    }
}
