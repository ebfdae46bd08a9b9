package io.reactivelock.fencing.internal.mysql;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.HexFormat;

/** Encodes names and timeouts as SQL parameters. */
final class MySqlArguments {
    private MySqlArguments() {}

    /** Encodes a string as hexadecimal UTF-8 for {@code UNHEX(?)}, without validating it. */
    static String hex(String text) {
        return HexFormat.of().formatHex(text.getBytes(UTF_8));
    }

    /** Rounds up, because the timeouts of the server are whole seconds. */
    static int seconds(Duration time) {
        return (int) time.plusNanos(999_999_999).toSeconds();
    }
}
