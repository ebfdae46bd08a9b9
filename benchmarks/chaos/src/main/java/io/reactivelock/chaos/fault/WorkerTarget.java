package io.reactivelock.chaos.fault;

import java.util.OptionalLong;
import reactor.core.publisher.Mono;

/** A worker as a target: faults stop or kill its process. Safe for use by several threads. */
public interface WorkerTarget {
    /** Returns the id of the process that runs now; empty while there is none. */
    OptionalLong pid();

    /**
     * Replaces a killed process, after it has ended.
     *
     * @return a {@code Mono} that completes when the new process is ready, and fails if it does not start
     */
    Mono<Void> restart();
}
