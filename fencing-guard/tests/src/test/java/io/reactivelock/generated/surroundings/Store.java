package io.reactivelock.generated.surroundings;

/** The place of the locks. */
enum Store {
    /** The control, which has no library: neither a lock, nor a guard, nor their objects in the database. */
    NONE,
    REDIS,
    DATABASE
}
