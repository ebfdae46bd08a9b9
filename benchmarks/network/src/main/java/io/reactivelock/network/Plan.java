package io.reactivelock.network;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * The options of a run.
 *
 * @param time no fault begins after this time
 * @param classPath the class path of the applications
 * @param redis the program of Redis
 * @param etcd the program of etcd
 */
record Plan(
        Duration time,
        long seed,
        Duration lease,
        List<Fault> faults,
        String classPath,
        Path logs,
        String redis,
        String etcd) {

    /** The time in which TCP proves a connection dead, and the idle ones after it. */
    private static final Duration RECOVERY = Duration.ofSeconds(60);

    /** Returns the longest time without a write that still counts as working. */
    Duration limit() {
        return Collections.max(List.of(RECOVERY, lease.multipliedBy(2)));
    }
}
