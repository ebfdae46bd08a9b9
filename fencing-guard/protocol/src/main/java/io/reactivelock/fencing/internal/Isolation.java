package io.reactivelock.fencing.internal;

import java.util.Locale;

/** The isolation level of a transaction without a fence. The levels are in the order of their strength. */
public enum Isolation {
    /** The default of the session, whichever it is. */
    SESSION,
    READ_UNCOMMITTED,
    READ_COMMITTED,
    REPEATABLE_READ,
    SERIALIZABLE;

    /** Reads the value of a server's setting. */
    public static Isolation parse(String setting) {
        return valueOf(setting.toUpperCase(Locale.ROOT).replaceAll("[ -]", "_"));
    }

    /** Returns the clause of SQL with a leading space, or nothing for the default. */
    public String clause() {
        return this == SESSION ? "" : " ISOLATION LEVEL " + name().replace('_', ' ');
    }
}
