package io.reactivelock.fencing.internal.mysql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.shared.internal.Checks;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Objects;

/** Validates the names that users pass to the guard, and encodes names and timeouts as SQL parameters. */
final class MySqlArguments {
    private static final int MAX_LENGTH = 512;

    private MySqlArguments() {}

    static void requireName(String description, String name) {
        if (Objects.requireNonNull(name, description).isEmpty() || name.length() > MAX_LENGTH) {
            throw new IllegalArgumentException(
                    description + " must have 1 to " + MAX_LENGTH + " characters, but had " + name.length());
        }
        Checks.validUnicode(description, name);
    }

    /** Encodes a string as hexadecimal UTF-8 for {@code UNHEX(?)}, without validating it. */
    static String hex(String text) {
        return HexFormat.of().formatHex(text.getBytes(UTF_8));
    }

    /** Rounds up, because the timeouts of the server are whole seconds. */
    static int seconds(Duration time) {
        return (int) time.plusNanos(999_999_999).toSeconds();
    }
}
