package io.reactivelock.fencing.internal.mysql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import io.reactivelock.shared.internal.Checks;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Objects;

/**
 * Validates the names and tokens that users pass to the guard, and encodes them as SQL parameters. The classes that
 * build MySQL statements call it, so invalid input throws before its statement is sent.
 */
final class MySqlArguments {
    private static final int MAX_LENGTH = 512;

    private MySqlArguments() {}

    /** Validates a name, and returns it as a parameter for {@code UNHEX(?)}. */
    static String name(String description, String name) {
        requireName(description, name);
        return hex(name);
    }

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

    /** Validates a resource with its token, and returns the resource as a parameter for {@code UNHEX(?)}. */
    static String resource(String resource, FencingToken token) {
        requireResource(resource, token);
        return hex(resource);
    }

    static void requireResource(String resource, FencingToken token) {
        Objects.requireNonNull(token, "token");
        requireName("resource", resource);
        token.requireFor(resource);
        requireToken("token", token.value());
    }

    static void requireToken(String description, long value) {
        if (value < 1 || value > FenceLimits.MAX_TOKEN) {
            throw new IllegalArgumentException(
                    description + " must be 1 to " + FenceLimits.MAX_TOKEN + ", but was " + value);
        }
    }
}
