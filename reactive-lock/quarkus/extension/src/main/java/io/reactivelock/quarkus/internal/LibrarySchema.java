package io.reactivelock.quarkus.internal;

/** The schema of the guard and the locks. The bean exists only if the application's connections use other schemas. */
interface LibrarySchema {
    /** Directs later checkouts to this schema. Call it before the library's first statement. */
    void activate();
}
