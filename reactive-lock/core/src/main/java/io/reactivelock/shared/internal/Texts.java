package io.reactivelock.shared.internal;

import java.time.Duration;

/** Formats values for messages. */
public final class Texts {
    private static final int LONGEST = 200;

    private Texts() {}

    /** Formats a timeout, as in {@code 5000 ms}. */
    public static String millis(Duration time) {
        return time.toMillis() + " ms";
    }

    /** Puts the beginning of a user's text in single quotes. */
    public static String quoted(String text) {
        return String.format("'%." + LONGEST + "s'", text);
    }

    /** Returns the beginning of a driver's message, with three dots in place of the rest. */
    public static String shortened(String message) {
        return message.length() <= LONGEST ? message : message.substring(0, LONGEST) + "...";
    }
}
