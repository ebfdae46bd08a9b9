package io.reactivelock.spring.client;

import org.jspecify.annotations.Nullable;

/** Modes for creating this library's schemas. */
enum InitializeSchema {
    /** A migration tool or the database owner creates the schema. */
    NEVER,
    /** The schema is verified at startup, and created or updated if it is missing or outdated. */
    ALWAYS;

    /**
     * @param own the setting for one schema, which overrides this general setting
     */
    boolean isAlwaysUnless(@Nullable InitializeSchema own) {
        return (own == null ? this : own) == ALWAYS;
    }
}
