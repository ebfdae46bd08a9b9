package io.reactivelock.chaos;

import java.util.Locale;

/** How the writes to a resource are protected. All but the first are controls: a run in which they take no harm proves nothing. */
enum WriteProtection {
    /** Advance, read, write through the guard. */
    GUARDED,
    /** The lock alone: read, write. */
    UNGUARDED,
    /** The lock, and a check of the fence in a separate statement before the write. */
    CHECK_THEN_WRITE,
    /** Read, write through the guard, which sees the token only then. */
    NO_ADVANCE,
    /** A guarded transaction that runs its last statements after its end, on a connection that still accepts them. */
    LATE_STATEMENTS;

    private static final char SEPARATOR = '/';

    /** Returns the name of the lock and resource with this number in a span. */
    String resource(int span, long number) {
        return name().toLowerCase(Locale.ROOT) + SEPARATOR + span + SEPARATOR + number;
    }

    /** Returns the protection of a name from {@link #resource}. */
    static WriteProtection of(String resource) {
        return valueOf(resource.substring(0, resource.indexOf(SEPARATOR)).toUpperCase(Locale.ROOT));
    }
}
