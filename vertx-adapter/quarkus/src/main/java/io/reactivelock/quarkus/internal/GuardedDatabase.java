package io.reactivelock.quarkus.internal;

/** The default datasource, through JDBC or through the reactive SQL client. */
interface GuardedDatabase {
    /** Prepares the guard and its schema at startup. Does nothing if the application needs none. */
    void prepare(LockUsage usage, Settings settings);
}
