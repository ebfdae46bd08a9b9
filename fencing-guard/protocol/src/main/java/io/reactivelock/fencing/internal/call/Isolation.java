package io.reactivelock.fencing.internal.call;

import java.util.Locale;

/**
 * A driver-independent isolation level, which the dialects read from the server and write into SQL. After
 * {@code SESSION}, the levels are ordered by strength.
 */
public enum Isolation {
    /** The default of the session, whichever it is. */
    SESSION,
    READ_UNCOMMITTED,
    READ_COMMITTED,
    REPEATABLE_READ,
    SERIALIZABLE;

    /** Parses a server's setting, such as {@code read committed} or {@code REPEATABLE-READ}. */
    public static Isolation parse(String setting) {
        return valueOf(setting.toUpperCase(Locale.ROOT).replaceAll("[ -]", "_"));
    }

    /**
     * Returns the {@code ISOLATION LEVEL} clause with a leading space, or an empty string for the session's default.
     */
    public String clause() {
        return this == SESSION ? "" : " ISOLATION LEVEL " + name().replace('_', ' ');
    }
}
