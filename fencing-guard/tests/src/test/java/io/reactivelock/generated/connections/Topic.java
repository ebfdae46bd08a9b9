package io.reactivelock.generated.connections;

/** A group of calls. Each sequence mixes the first three with a few others, so that related calls meet. */
enum Topic {
    WRITES,
    READS,
    TRANSACTIONS,
    STATEMENTS,
    TRANSACTIONS_AS_TEXT,
    SCRIPTS,
    PROCEDURES,
    BATCHES,
    CHAINS,
    RIVALS,
    CANCELS,
    SAVEPOINTS,
    CURSORS,
    METADATA,
    LARGE_OBJECTS,
    UNWRAPPED,
    MODES,
    ISOLATION,
    SCHEMAS,
    ROLES;

    boolean isBasic() {
        return compareTo(TRANSACTIONS) <= 0;
    }

    /** Tells whether a driver may remember the effect of such a call. */
    boolean changesSettings() {
        return this == MODES || this == ISOLATION || this == SCHEMAS;
    }
}
