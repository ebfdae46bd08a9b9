package io.reactivelock.quarkus.internal;

import java.util.Optional;

/** The application's JDBC datasources, or its reactive ones. */
interface GuardedDatabase {
    /** Fences the pools if the application needs that, and returns the schema that it needs. It is called once. */
    Optional<GuardSchema> prepare();
}
