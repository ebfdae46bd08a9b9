package io.reactivelock.quarkus.internal;

import java.time.Duration;
import reactor.core.publisher.Mono;

/** The default datasource, through JDBC or through the reactive SQL client. */
interface GuardedDatabase {
    /** Prepares the guard and its schema at startup. Returns false, and does nothing, if the application needs none. */
    boolean prepare(LockUsage usage, Settings settings);

    Mono<Long> deleteOldFences(Duration age);
}
