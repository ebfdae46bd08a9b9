package io.reactivelock.fencing.r2dbc.tools;

import java.util.Objects;

/**
 * A value and the version of the row that it was read from. The {@code read} function of a {@link VersionedWrite}
 * emits one, and its {@code write} function receives the new value with the old version, for its WHERE clause.
 *
 * @param version the value of the version column, which rises with every write
 * @param value the value that was read, or the value to write
 * @param <T> type of the value
 */
public record Versioned<T>(long version, T value) {
    /**
     * Rejects a null value.
     *
     * @param version the value of the version column, which rises with every write
     * @param value the value that was read, or the value to write
     */
    public Versioned {
        Objects.requireNonNull(value, "value");
    }
}
