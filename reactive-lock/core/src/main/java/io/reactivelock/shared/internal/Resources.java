package io.reactivelock.shared.internal;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads the library's own scripts and pages from the class path. */
public final class Resources {
    private Resources() {}

    /** Reads and closes a resource in UTF-8. The caller opens it, because a named module hides its resources. */
    public static String text(@Nullable InputStream resource, String name) {
        try (InputStream in = Objects.requireNonNull(resource, () -> name + " is not on the class path")) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("could not read " + name, e);
        }
    }
}
